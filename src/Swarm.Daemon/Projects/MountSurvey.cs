using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Volumes;
using Swarm.Model;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Projects;

/// <summary>Tells the managers what is behind the sources of mounts on this node.</summary>
internal sealed class MountSurvey(ContainerEngine engine, DockerPaths docker, ProjectFiles projects)
{
    internal MountStorage Storage { get; } = new(engine, docker);

    internal MountSources Describe(MountSourcesRequest request)
    {
        var paths = request.Paths.Where(path => Path.Exists(engine.BindSources.PathOf(path))).ToList();
        var volumes = request.Volumes.Where(name => engine.Volumes.Find(name) is not null).ToList();
        return new MountSources
        {
            Existing = [.. paths, .. volumes, .. request.Volumes.Where(IsPartOfVolume)],
            WithData =
            [
                .. paths.Where(path => HasContent(engine.BindSources.PathOf(path), request.NeedsFiles)),
                .. volumes.Where(name => engine.Volumes.Find(name) is { } volume && IsWritten(volume, request.NeedsFiles)),
            ],
            OfDocker = [.. paths.Where(path => docker.IsOfDocker(BindFolder.Normal(path)))],
            Contents = [.. request.Contents.SelectMany(ContentsOf)],
            WithoutCopy = [.. request.Classified.Where(Storage.HasNoCopyOf)],
        };
    }

    /// <summary>A device is mounted only while it is in use, so only a path that a volume binds can be seen to be empty.</summary>
    private bool IsWritten(VolumeRecord volume, bool needsFiles) =>
        new VolumeDevice(volume.Options) switch
        {
            { Place: MountPlace.Volume } => new SentFiles(engine.Volumes.DataPath(volume.Name)).IsWritten,
            { BoundPath: { } path } => Path.Exists(engine.BindSources.PathOf(path))
                && HasContent(engine.BindSources.PathOf(path), needsFiles),

            // A restore asks for files, and waits for nothing on a file server but the volume that leads there.
            { Place: MountPlace.Server } => needsFiles,
            var device => device.Place == MountPlace.Device,
        };

    private bool IsPartOfVolume(string location) =>
        location.Split('/', 2) is [var name, var subpath]
        && engine.Volumes.Find(name) is not null
        && Path.Exists(Path.Join(engine.Volumes.DataPath(name), subpath));

    private IEnumerable<SourceContent> ContentsOf(ContentRequest request)
    {
        var source = request.Source;
        if (source.StartsWith('/'))
        {
            return [new SourceContent { Source = source, Extra = ExtraOf(FileNames.In(engine.BindSources.PathOf(source))) }];
        }

        var folders = projects.Copies.Where(copy => $"{copy.Service}:{copy.Target}" == source).Select(copy => copy.Files);
        if (!source.Contains(':', StringComparison.Ordinal))
        {
            var exists = engine.Volumes.Find(source) is not null && Directory.Exists(engine.Volumes.DataPath(source));
            folders = exists ? [new SentFiles(engine.Volumes.DataPath(source))] : [];
        }

        return from files in folders
            let origin = files.Origin
            select new SourceContent
            {
                Source = source,
                IsWritten = files.IsWritten,
                IsEmpty = files.IsEmpty,
                Version = origin.Version,
                Mark = origin.Content,
                Extra = ExtraOf(files.Names()),
            };

        string? ExtraOf(IEnumerable<string> names) => request.Names is { } known ? FileNames.FirstExtra(names, known) : null;
    }

    private static bool HasContent(string path, bool needsFiles)
    {
        try
        {
            return !Directory.Exists(path)
                || new DirectoryInfo(path)
                    .EnumerateFileSystemInfos()
                    .Any(entry => !needsFiles || entry.LinkTarget is not null || HasContent(entry.FullName, needsFiles));
        }
        catch (UnauthorizedAccessException)
        {
            return true; // a file server may keep root out
        }
    }
}

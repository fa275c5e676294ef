using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Volumes;
using Swarm.Rpc.Work;

namespace Swarm.Daemon;

/// <summary>Tells the managers what is behind the sources of mounts on this node.</summary>
internal sealed class MountSurvey(ContainerEngine engine, DockerPaths docker, ProjectFiles projects)
{
    /// <summary>Types of file systems that other machines can have too. So can most of those in user space.</summary>
    private static readonly string[] SharedTypes =
    [
        "9p",
        "afs",
        "beegfs",
        "ceph",
        "cifs",
        "fuse",
        "gfs2",
        "gpfs",
        "lustre",
        "nfs",
        "nfs4",
        "ocfs2",
        "smb3",
        "vboxsf",
        "virtiofs",
    ];

    private static readonly string[] LocalFuseTypes = ["fuse.fuse-overlayfs", "fuse.mergerfs"];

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
                .. volumes.Where(name => new SentFiles(engine.Volumes.DataPath(name)).IsWritten),
            ],
            OfDocker = [.. paths.Where(path => docker.IsOfDocker(BindFolder.Normal(path)))],
            Contents = [.. request.Contents.SelectMany(ContentsOf)],
        };
    }

    /// <summary>Returns <see cref="Model.ContainerStatus.LocalBinds"/>. It reads the mount table, since a file server may hang.</summary>
    internal string LocalBindsOf(Container container)
    {
        var binds = (container.Record.HostConfig.Mounts ?? []).Where(mount => mount is { Type: "bind", ReadOnly: false }).ToList();
        if (binds.Count == 0 || !container.State.IsRunning)
        {
            return "";
        }

        try
        {
            var table = File.ReadAllLines($"/proc/{container.State.Pid}/mountinfo");
            var local = binds.Where(bind => !engine.BindSources.IsShared(bind.Source!) && IsLocal(table, bind.Target!));
            return string.Join('\n', local.Select(bind => bind.Target));
        }
        catch (IOException)
        {
            return ""; // the container has just ended
        }
    }

    /// <param name="table">Lines of proc_pid_mountinfo(5). A target that is not in it, because of a link, counts as local.</param>
    internal static bool IsLocal(string[] table, string target)
    {
        var point = BindFolder.Normal(target).Replace(" ", @"\040", StringComparison.Ordinal);
        var type = table.LastOrDefault(line => line.Split(' ')[4] == point)?.Split(" - ")[1].Split(' ')[0] ?? "";
        return LocalFuseTypes.Contains(type) || !SharedTypes.Contains(type.Split('.')[0]);
    }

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

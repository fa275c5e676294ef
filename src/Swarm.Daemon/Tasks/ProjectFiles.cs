using System.IO.Compression;
using Swarm.Agent;
using Swarm.Engine;
using Swarm.Engine.Archives;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Images;
using Swarm.Engine.Records;
using Swarm.Engine.UserNamespaces;
using Swarm.Engine.Volumes;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Daemon;

/// <summary>
/// Unpacks the files of compose projects for tasks, into a volume or into a copy of the task's own. The directory ROOT/TASK has
/// N/archive and N/files for the task's Nth secret.
/// </summary>
internal sealed class ProjectFiles(string root, ContainerEngine engine, IImagePeers peers, IdMap ids)
{
    private const string Topic = "project files";
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>Tasks of several services may start on one volume at once.</summary>
    private readonly Lock _unpacking = new();

    internal static bool IsArchive(Secret secret) => secret.Annotations.Labels.ContainsKey(ProjectLabels.Path);

    /// <summary>Loads the archives, and returns the mounts of the task's copies. Volumes wait for the end of the old task.</summary>
    /// <exception cref="TaskRejectedException">An archive is missing or invalid, or the disk is full.</exception>
    internal async Task<List<MountRequest>> PrepareAsync(SwarmTask task, TaskSecrets secrets, CancellationToken cancellation)
    {
        List<MountRequest> mounts = [];
        foreach (var part in PartsOf(task).Where(part => IsArchive(secrets.Secrets[part.Reference.Id])))
        {
            var secret = secrets.Secrets[part.Reference.Id];
            try
            {
                if (!File.Exists(part.Archive) && (part.Volume is null || new SentFiles(part.Volume).Needs(secret.Id)))
                {
                    var archive = await ProjectArchives.LoadAsync(secret, peers, cancellation);
                    Directory.CreateDirectory(part.Folder);
                    DurableFile.Write(part.Archive, archive);
                    File.SetLastWriteTimeUtc(part.Archive, secret.Meta.CreatedAt.UtcDateTime);
                }

                mounts.AddRange(part.Volume is null ? [Copy(part)] : []);
            }
            catch (Exception e) when (e is IOException or InvalidDataException)
            {
                throw new TaskRejectedException($"cannot provide {secret.Annotations.Labels[ProjectLabels.Path]}: {e.Message}");
            }
        }

        return mounts;
    }

    /// <summary>Fills the volumes, and creates the mount points in them and in the copies.</summary>
    /// <exception cref="EngineException">An archive is invalid, or the disk is full.</exception>
    internal void Start(SwarmTask task, ContainerRecord container)
    {
        if (!task.Spec.Container.Labels.TryGetValue(ProjectLabels.Mounts, out var paths))
        {
            return;
        }

        try
        {
            using var scope = _unpacking.EnterScope();
            foreach (var part in PartsOf(task).Where(part => part.Volume is not null && File.Exists(part.Archive)))
            {
                Unpack(part, part.Volume!);
            }

            var volumes = task.Spec.Container.Mounts.Where(mount => mount.VolumeLabels.ContainsKey(ProjectLabels.Path));
            foreach (var outer in container.Mounts.Where(mount => IsCopy(mount) || volumes.Any(volume => volume.Source == mount.Name)))
            {
                MakeMountPoints(outer, container);
            }
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            throw new EngineException(500, $"cannot provide {paths}: {e.Message}", e);
        }
    }

    /// <summary>Removes the files of a task that has stopped. A copy that it has written to stays as long as its container.</summary>
    internal void Release(SwarmTask task)
    {
        if (!PartsOf(task).Any(part => new SentFiles(part.Files).IsWritten))
        {
            Remove(task.Id);
        }
    }

    internal void Remove(string taskId) => Tree.Delete(Path.Combine(root, taskId));

    /// <summary>Removes the files of tasks without a container. Tasks that still need them get them again.</summary>
    internal void Sweep(IReadOnlySet<string> withContainer)
    {
        var tasks = Directory.CreateDirectory(root).GetDirectories().Where(folder => OwnNames.IsPrivateFolder(folder.FullName));
        foreach (var id in tasks.Select(folder => folder.Name).Except(withContainer))
        {
            Remove(id);
        }
    }

    /// <summary>Reports the tasks that write to their copies, unless the service has declared that data disposable.</summary>
    internal async Task WatchAsync(ConditionBoard conditions, TimeProvider time, CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(Interval, time, cancellation);
            var written =
                from container in engine.Containers.Where(one => one.State.IsRunning).Select(one => one.Record)
                from mount in container.Mounts.Where(mount => IsCopy(mount) && !mount.ReadOnly)
                where container.Config.Labels?.ContainsKey(VolumeLabel.Name) != true
                where new SentFiles(File.Exists(mount.Source) ? Path.GetDirectoryName(mount.Source)! : mount.Source).IsWritten
                let service = container.Name.TrimStart('/').Split('.')[0]
                select Condition.Warning(
                    Topic,
                    $"{service} {mount.Destination}",
                    $"a task of service {service} has written to its copy of {mount.Destination}, which ends with it",
                    $"keep the changes in a volume, or deploy with the label {VolumeLabel.Name}=disposable"
                );
            conditions.Replace(Topic, written.DistinctBy(condition => condition.Message));
        }
    }

    private bool IsCopy(MountPoint mount) => mount.Source.StartsWith(root + "/", StringComparison.Ordinal);

    private MountRequest Copy(Part part)
    {
        Tree.Delete(part.Files);
        Directory.CreateDirectory(part.Files);
        Unpack(part, part.Files);

        // The archive of a single file has no directory.
        using var tar = part.Open();
        var isFile = new TarReader(tar).Next()?.Type == TarEntryType.File;
        var file = new DirectoryInfo(part.Files).EnumerateFiles().FirstOrDefault(one => isFile && one.LinkTarget is null);
        return new MountRequest
        {
            Type = "bind",
            Source = file?.FullName ?? part.Files,
            Target = part.Reference.TargetPath,
            ReadOnly = !((UnixFileMode)part.Reference.Mode).HasFlag(UnixFileMode.UserWrite),
        };
    }

    private void Unpack(Part part, string folder)
    {
        using var tar = part.Open();
        new SentFiles(folder).Replace(tar, part.Reference.Id, File.GetLastWriteTimeUtc(part.Archive), ids);
    }

    private void MakeMountPoints(MountPoint outer, ContainerRecord container)
    {
        var points = container
            .Mounts.Select(mount => (mount.Destination, Source: Path.Join(mount.Source, mount.Subpath)))
            .Concat(container.PrivateFiles.Select(file => (file.Destination, file.Source)))
            .Where(inner => (inner.Destination + "/").StartsWith(outer.Destination + "/", StringComparison.Ordinal));
        foreach (var (destination, source) in points)
        {
            if ((outer.Subpath + destination[outer.Destination.Length..]).TrimStart('/') is { Length: > 0 } path)
            {
                new SentFiles(outer.Source).MakeMountPoint(path, isFolder: !File.Exists(source), ids.Root);
            }
        }
    }

    private IEnumerable<Part> PartsOf(SwarmTask task) =>
        from secret in task.Spec.Container.Secrets.Index()
        let volume = task.Spec.Container.Mounts.FirstOrDefault(mount =>
            mount.Type == MountType.Volume && mount.Target == secret.Item.TargetPath
        )
        select new Part(secret.Item, $"{root}/{task.Id}/{secret.Index}", volume is null ? null : engine.Volumes.DataPath(volume.Source));

    /// <param name="Volume">The directory of the volume that the archive fills, if any.</param>
    private sealed record Part(FileReference Reference, string Folder, string? Volume)
    {
        public string Archive => $"{Folder}/archive";

        public string Files => $"{Folder}/files";

        public GZipStream Open() => new(File.OpenRead(Archive), CompressionMode.Decompress);
    }
}

using Swarm.Engine.Volumes;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>A volume or a path of this node that is to get the content of a backup.</summary>
/// <param name="DataId">The identity of the data in the backup, or empty.</param>
/// <param name="NeedsDevice">Whether the backup is of a volume with driver options, for which a plain directory must not stand in.</param>
public sealed record FillTarget(string Name, Dictionary<string, string> Labels, string DataId, bool NeedsDevice);

/// <summary>Restores volumes and paths that have no files. Blocking.</summary>
public sealed class DataFills(VolumeStore volumes, VolumeArchives archives, DataWriters writers)
{
    private readonly KeyedLock _locks = new();

    /// <summary>Returns false, and changes nothing, if the target has files.</summary>
    /// <param name="archive"><c>null</c> to only ask.</param>
    /// <exception cref="EngineException">409: the target is in use, or lacks its device. 400: the archive is corrupt.</exception>
    public bool TryFill(FillTarget target, Stream? archive, CancellationToken cancellation)
    {
        var name = target.Name;
        var path = HostPath.IsPath(name) ? writers.PathOf(name) : null;
        using var turn = _locks.TakeAsync(path?.RealPath ?? name, cancellation).GetAwaiter().GetResult();
        path?.RequireNoPartialFill();
        if (target.NeedsDevice && volumes.Find(name) is not { Options.Count: > 0 })
        {
            throw EngineException.Conflict(
                $"volume {name} had driver options: create it with them first, or restore it under another name with --as"
            );
        }

        if (path?.HasFiles ?? (volumes.Find(name) is not null && !archives.IsEmpty(name)))
        {
            return false;
        }

        // A container that mounts a directory above the path sees the new files, but one that mounts the path itself would not.
        if (writers.Of(name).Find(container => container.State.IsRunning && IsInTheWay(container)) is { } user)
        {
            throw EngineException.Conflict($"the running container {user.Record.Name.TrimStart('/')} uses {name}: stop its service first");
        }

        if (archive is null)
        {
            return true;
        }

        if (path is null)
        {
            FillVolume(target, archive, cancellation);
        }
        else
        {
            path.Fill(archive);
        }

        return true;

        bool IsInTheWay(Container container) => path is null || writers.BoundBy(container.Record).Any(path.Contains);
    }

    private void FillVolume(FillTarget target, Stream archive, CancellationToken cancellation)
    {
        volumes.Create(new VolumeCreateRequest { Name = target.Name, Labels = target.Labels }, anonymous: false);
        archives.Fill(target.Name, archive, cancellation);
        if (target.DataId.Length > 0)
        {
            volumes.MarkRestored(target.Name, target.DataId);
        }
    }
}

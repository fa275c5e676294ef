using Swarm.Engine.Volumes.Transfer;
using Swarm.Images.Archives;
using Swarm.Images.Layers;

namespace Swarm.Engine.Volumes;

/// <summary>
/// The copies from which one backup reads its volumes: DataRoot/volumes/NAME/_backup-ID. That is on the disk of the data, and no list of
/// copies has it, so no recovery can choose it. That of a path is DataRoot/volumes/_backup-ID. The caller holds the volumes until the
/// copies are complete. Blocking.
/// </summary>
internal sealed class TemporaryCopies(VolumeStore volumes) : IDisposable
{
    /// <summary>A copy leaves this fraction of its size free, for what the containers write while it exists.</summary>
    private const int HeadroomDivisor = 10;

    private readonly Dictionary<string, (string Path, ChangedFiles Changed)> _copies = [];
    private readonly List<Action<CancellationToken>> _lastRounds = [];
    private readonly List<(string Name, string Folder)> _folders = [];
    private volatile IOException? _shortage;

    /// <summary>Copies a volume while its containers run.</summary>
    /// <param name="tryAwaitWrites">See <see cref="TreeSender.Send"/>.</param>
    /// <exception cref="IOException">The volume cannot have a copy, most often for lack of room.</exception>
    internal void Add(string name, Func<bool> tryAwaitWrites, CancellationToken cancellation)
    {
        var data = volumes.DataPath(name);
        if (volumes.Get(name).Options.Count > 0 || OverlayMount.IsMountPoint(data))
        {
            // Its data may be kept off this disk on purpose, as on an encrypted device or in memory.
            throw new IOException($"volume {name} mounts a device, whose data is not copied to another disk");
        }

        Mirror(name, data, tryAwaitWrites, cancellation);
    }

    /// <summary>Copies a path. A single file, or a directory of which parts are left out, becomes an archive in the freeze.</summary>
    /// <inheritdoc cref="Add(string, Func{bool}, CancellationToken)"/>
    internal void Add(string name, HostPath path, bool isSparse, Func<bool> tryAwaitWrites, CancellationToken cancellation)
    {
        if (!path.IsOnDiskOf(volumes.Root))
        {
            throw new IOException($"{name} is not on the disk of the volumes, and its data is not copied to another disk");
        }

        if (path.IsWholeTree)
        {
            Mirror(name, path.RealPath, tryAwaitWrites, cancellation);
            return;
        }

        var (archive, changed, reserve) = (Path.Combine(NewFolder(name), "archive"), new ChangedFiles(), ReserveOf(name));
        _copies[name] = (archive, changed);
        _lastRounds.Add(stop =>
        {
            using var file = File.Create(archive);
            var output = new WriteOnlyStream(bytes =>
            {
                stop.ThrowIfCancellationRequested();
                reserve.Take(bytes.Length);
                file.Write(bytes);
            });
            path.Write(output, changed, isSparse);
        });
    }

    /// <summary>Copies what has changed since each was added. The containers are frozen.</summary>
    internal void Complete(CancellationToken cancellation) => _lastRounds.ForEach(round => round(cancellation));

    /// <summary>Returns a copy's directory or archive, and the files that something outside the containers changed in the freeze.</summary>
    internal (string Path, ChangedFiles Changed) Of(string name) => _copies[name];

    /// <summary>Deletes the copies if a disk is about to be full, because the containers need the room more than the backup.</summary>
    internal void YieldRoom()
    {
        try
        {
            _folders.FindAll(copy => Directory.Exists(copy.Folder)).ForEach(copy => ReserveOf(copy.Name).Require(0));
        }
        catch (IOException e)
        {
            _shortage = e;
            Dispose();
        }
    }

    /// <summary>Confirms that what was read so far is of whole copies. Any thread may call it.</summary>
    /// <exception cref="IOException">They have given up their room, or have gone with their volume.</exception>
    internal void RequireWhole()
    {
        if (_shortage is { } shortage)
        {
            throw new IOException($"the backup has deleted its copy to keep the disk from filling up: {shortage.Message}", shortage);
        }

        if (_copies.FirstOrDefault(copy => !Path.Exists(copy.Value.Path)).Key is { } gone)
        {
            throw new IOException($"volume {gone} has moved or was replaced during its backup");
        }
    }

    public void Dispose()
    {
        try
        {
            _folders.ForEach(copy => Tree.Delete(copy.Folder));
        }
        finally
        {
            _folders.ForEach(copy => volumes.BackupCopies.TryRemove(copy.Folder, out _));
            _folders.Clear();
        }
    }

    private void Mirror(string name, string data, Func<bool> tryAwaitWrites, CancellationToken cancellation)
    {
        var folder = NewFolder(name);
        var size = TreeWalk.Measure(data, cancellation).Size;
        ReserveOf(name).Require(size / HeadroomDivisor);

        // Only a real file shows whether clones work: btrfs refuses those of files without copy-on-write.
        var room = new Lazy<DiskSpace>(() => ReserveOf(name).Require(size + (size / HeadroomDivisor)));
        var (mirror, changed) = (new TreeMirror(data, folder, ReserveOf(name)) { BeforeCopy = () => _ = room.Value }, new ChangedFiles());
        _copies[name] = (mirror.DataPath, changed);
        _lastRounds.Add(stop => mirror.Update(settled: null, changed.Add, stop));

        // Without reliable stamps, the last round would copy everything again.
        if (SettlingTime.TryBegin(data, tryAwaitWrites) is { } settled)
        {
            mirror.Update(settled, static _ => { }, cancellation);
        }
    }

    private string NewFolder(string name)
    {
        var folder = Path.Combine(HomeOf(name), $"_backup-{Guid.NewGuid():N}");
        volumes.BackupCopies[folder] = name;
        _folders.Add((name, folder));

        // The modes of the directories above a path may be all that keeps other users out.
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return folder;
    }

    private string HomeOf(string name) => HostPath.IsPath(name) ? volumes.Root : Path.GetDirectoryName(volumes.DataPath(name))!;

    private DiskReserve ReserveOf(string name) =>
        new(HomeOf(name), DiskSpace.Of, HostPath.IsPath(name) ? $"a copy of {name}" : $"a copy of volume {name}");
}

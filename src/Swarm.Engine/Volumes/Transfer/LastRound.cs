using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>What the round of a standby's pass that runs beside the containers leaves for the <see cref="LastRound"/>.</summary>
/// <param name="Settled">Tells which files that round can skip. It is <c>null</c> if the file system has no reliable stamps.</param>
internal sealed record FirstRound(SettlingTime? Settled, BlockMemory Memory);

/// <summary>Sends one volume in the round of a standby's pass for which the containers are frozen. Blocking.</summary>
/// <param name="first">Is <c>null</c> if no such round came before, as when the tasks have stopped for a move.</param>
internal sealed class LastRound(string path, FirstRound? first) : IDisposable
{
    /// <summary>More threads would only wait for the memory.</summary>
    private const int MaxThreads = 8;

    private readonly BlockReader _blocks = new(first?.Memory, Math.Min(Environment.ProcessorCount, MaxThreads));
    private readonly FileClones _clones = new(ReserveOf(path));

    /// <summary>Whether <see cref="Capture"/> leaves files to <see cref="Complete"/>.</summary>
    internal bool Clones => !_clones.IsEmpty;

    /// <summary>Reads what the freeze will have to read, while the containers still run, and finds the files that it can clone.</summary>
    internal void Rehearse(CancellationToken cancellation)
    {
        using var root = OpenRoot(path);
        if (first is not null)
        {
            TreeWalk.Visit(root, TreeWalk.Self, [], Visit, skips: null, cancellation);
        }

        void Visit(SafeFileHandle folder, byte[] name, byte[] at, in Stat stat)
        {
            var isBusy = stat.Kind == S_IFREG && first.Settled?.IsAfter(stat.Changed.Seconds) != true;
            var file = isBusy ? TreeWalk.OpenFile(folder, name, stat.Inode) : null;
            if (file is null || _clones.TryChoose(folder, file, stat.Inode, (long)stat.Size))
            {
                return;
            }

            using (file)
            {
                _ = _blocks.Read(file, FileRanges.DataOf(file, (long)stat.Size, name), cancellation).Count();
            }
        }
    }

    /// <summary>Does the work on the clones that needs no freeze. That includes writing dirty pages, for which they wait.</summary>
    internal void Prepare(CancellationToken cancellation)
    {
        using var root = OpenRoot(path);
        SyncFileSystem(root);
        _clones.Prepare(cancellation);
        SyncFileSystem(root);
    }

    /// <summary>Returns a file without a name on the volume's disk, for what the freeze has captured.</summary>
    internal FileStream CreateSpool()
    {
        using var root = OpenRoot(path);
        return new FileStream(FileClones.TryCreateUnnamed(root) ?? throw new IOException($"cannot write to {path}"), FileAccess.ReadWrite);
    }

    /// <summary>Returns a stream into the spool that fails before the disk is full.</summary>
    internal Stream Filling(FileStream spool)
    {
        var reserve = ReserveOf(path);
        return new WriteOnlyStream(bytes =>
        {
            reserve.Take(bytes.Length);
            spool.Write(bytes);
        });
    }

    /// <summary>Writes what the owner of a manifest lacks, except for the files that it clones. The containers are frozen.</summary>
    internal void Capture(Stream manifest, Stream output, CancellationToken cancellation)
    {
        var writer = new TreeWriter(output);
        TreeSender.SendFrozen(path, manifest, writer, _blocks, _clones, cancellation);
        writer.Finish();
    }

    /// <summary>Passes on what was captured, with the changes of the cloned files.</summary>
    internal void Complete(Stream captured, Stream changes, CancellationToken cancellation)
    {
        var writer = new TreeWriter(changes);
        TreeSender.SendClones(captured, writer, new BlockReader(first?.Memory), _clones, cancellation);
        writer.Finish();
    }

    public void Dispose() => _clones.Dispose();

    private static DiskReserve ReserveOf(string path) => new(path, DiskSpace.Of, "a refresh of the standby");
}

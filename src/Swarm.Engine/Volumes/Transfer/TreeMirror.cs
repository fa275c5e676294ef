using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>
/// Makes a directory equal to a tree on the same file system, in rounds. The kernel copies or clones each file that has changed, which
/// is faster than the checksums of a transfer. Nothing is synced, so the copy is worthless after a crash. Blocking.
/// </summary>
/// <param name="folder">An empty directory, which gets the copy and its manifest.</param>
internal sealed class TreeMirror(string source, string folder, DiskReserve reserve)
{
    /// <summary>The disk's reserve and the cancellation are checked after each piece.</summary>
    private const int PieceSize = 4 << 20;

    internal string DataPath => Path.Combine(folder, "_data");

    private string Manifest => Path.Combine(folder, "manifest");

    private string Listing => Path.Combine(folder, "listing");

    /// <summary>Is called before each file that cannot be cloned, and so needs room.</summary>
    internal required Action BeforeCopy { get; init; }

    /// <param name="settled">Tells which files a later round can skip if they keep their stamps. It is <c>null</c> in the last one.</param>
    /// <param name="changed">Receives the path of each file that has changed during the round.</param>
    internal void Update(SettlingTime? settled, Action<byte[]> changed, CancellationToken cancellation)
    {
        using var from = OpenRoot(source);
        using var to = OpenRoot(Directory.CreateDirectory(DataPath).FullName);
        List(from, cancellation);
        using var listing = File.OpenRead(Listing);
        using var manifest = File.Create(Manifest);
        new TreeReceiver(to, new TreeReader(listing), new TreeWriter(manifest), static (_, _) => { }) { Fill = Fill }.Run();

        bool Fill(TreeEntry entry, SafeFileHandle copy)
        {
            byte[] path = [(byte)'.', .. entry.Path];
            path.AsSpan().Replace((byte)0, (byte)'/');
            if (TryCopy(from, path, entry, copy, cancellation))
            {
                return settled?.IsAfter(entry.Stamp.Seconds) == true;
            }

            changed(path);
            return false;
        }
    }

    private static bool IsAsListed(in Stat stat, TreeEntry entry) =>
        (stat.Inode, stat.Changed.Seconds, stat.Changed.Nanoseconds) == entry.Stamp;

    private void List(SafeFileHandle root, CancellationToken cancellation)
    {
        using var manifest = File.Exists(Manifest) ? File.OpenRead(Manifest) : null;
        using var listing = File.Create(Listing);
        var (known, output) = (new KnownEntries(manifest is null ? null : new TreeReader(manifest)), new TreeWriter(listing));
        TreeWalk.Run(root, (entry, _, _) => output.Write(entry with { Change = known.ChangeOf(entry) }), cancellation);
        output.Finish();
    }

    /// <summary>Returns false if the file is not the one that was listed any more.</summary>
    private bool TryCopy(SafeFileHandle root, byte[] path, TreeEntry entry, SafeFileHandle copy, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        using var file = OpenInRoot(root, path, O_NONBLOCK | O_NOFOLLOW, out var errno);
        if (file is null && !TreeWalk.IsRace(errno))
        {
            throw Failure("open", path, errno);
        }

        if (file is null || StatOf(file).Kind != S_IFREG)
        {
            return false;
        }

        FileCalls.SetLength(copy, entry.Size, path);
        if (!FileRanges.TryClone(file, copy))
        {
            BeforeCopy();
            Overwrite(file, copy, entry, path, cancellation);
        }
        else if (FileRanges.IsAllocated(file, entry.Size) && !FileRanges.IsAllocated(copy, entry.Size))
        {
            // A clone has holes where the original has reserved space.
            reserve.Take(entry.Size - ((long)StatOf(copy).Blocks * 512));
            FileRanges.Allocate(copy, entry.Size, path);
        }

        return IsAsListed(StatOf(file), entry);
    }

    /// <summary>Writes into the blocks and the cached pages that the copy has, because new ones cost more than their content.</summary>
    private void Overwrite(SafeFileHandle file, SafeFileHandle copy, TreeEntry entry, byte[] path, CancellationToken cancellation)
    {
        var written = 0L;
        foreach (var (start, end) in FileRanges.DataOf(file, entry.Size, path).Append((entry.Size, entry.Size)))
        {
            if (entry.Change == EntryChange.Patched)
            {
                FileRanges.PunchHole(copy, written, start, path);
            }

            for (var offset = start; offset < end; offset += PieceSize)
            {
                cancellation.ThrowIfCancellationRequested();
                var length = Math.Min(PieceSize, end - offset);
                reserve.Take(length);
                FileRanges.Copy(file, copy, offset, length, path);
            }

            written = end;
        }
    }
}

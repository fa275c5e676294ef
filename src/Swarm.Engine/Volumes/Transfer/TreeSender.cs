using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>
/// Writes a tree with the blocks that a receiver lacks. It reads the receiver's manifest in step with the tree, so it needs neither
/// memory nor disk space that grows with the data. Blocking.
/// </summary>
internal sealed class TreeSender
{
    /// <summary>File times are coarse, so a file that has just changed can change again without a new stamp.</summary>
    internal static readonly TimeSpan StampResolution = TimeSpan.FromSeconds(2);

    private readonly TreeReader? _manifest;
    private readonly TreeWriter _output;
    private readonly CancellationToken _cancellation;
    private readonly KnownEntries _known;

    private TreeSender(TreeReader? manifest, TreeWriter output, CancellationToken cancellation) =>
        (_manifest, _output, _cancellation, _known) = (manifest, output, cancellation, new(manifest));

    /// <summary>Without it, the files that are read get no stamps.</summary>
    private Lazy<SettlingTime?>? Settled { get; init; }

    private BlockReader Blocks { get; init; } = new();

    private FileClones? Clones { get; init; }

    /// <summary>Writes all entries, but not the end.</summary>
    /// <param name="tryAwaitWrites">
    /// Waits until the writes that have begun have ended. If it returns false, the files that are read get no stamps, so the next pass
    /// reads them again. It is called before the first file is read, and not at all if nothing has changed.
    /// </param>
    internal static void Send(
        string path,
        Stream manifest,
        TreeWriter changes,
        Func<bool> tryAwaitWrites,
        BlockMemory? memory,
        CancellationToken cancellation
    )
    {
        using var root = OpenRoot(path);
        var sender = new TreeSender(new TreeReader(manifest), changes, cancellation)
        {
            Settled = new(() => SettlingTime.TryBegin(path, tryAwaitWrites)),
            Blocks = new(memory),
        };
        TreeWalk.Run(root, sender.Write, cancellation);
    }

    /// <summary>Writes a tree that nothing changes. A cloned file keeps the manifest's blocks, for <see cref="SendClones"/>.</summary>
    internal static void SendFrozen(
        string path,
        Stream manifest,
        TreeWriter changes,
        BlockReader blocks,
        FileClones? clones,
        CancellationToken cancellation
    )
    {
        using var root = OpenRoot(path);
        var sender = new TreeSender(new TreeReader(manifest), changes, cancellation) { Blocks = blocks, Clones = clones };
        TreeWalk.Run(root, sender.Write, cancellation);
    }

    /// <summary>Writes again what <see cref="SendFrozen"/> has written, with the real blocks of the files that it has cloned.</summary>
    internal static void SendClones(
        Stream frozen,
        TreeWriter changes,
        BlockReader blocks,
        FileClones clones,
        CancellationToken cancellation
    )
    {
        var input = new TreeReader(frozen);
        while (input.ReadEntry() is { } entry)
        {
            changes.Write(entry);
            if (clones.Take(entry) is not { } clone)
            {
                CopyBlocks(input, changes);
                continue;
            }

            using (clone.File)
            {
                WriteChanged(WhileThereIsRoom(blocks.Read(clone.File, clone.Ranges, cancellation)), input, changes);
            }
        }

        IEnumerable<(TreeBlock, ReadOnlyMemory<byte>)> WhileThereIsRoom(IEnumerable<(TreeBlock Block, ReadOnlyMemory<byte>)> read)
        {
            foreach (var one in read)
            {
                clones.RequireRoom(one.Block.Length);
                yield return one;
            }
        }
    }

    /// <summary>Returns a sender for a receiver that has nothing.</summary>
    internal static TreeSender ToEmpty(TreeWriter output, CancellationToken cancellation) =>
        new(new TreeReader(new MemoryStream([(byte)TreeTag.End])), output, cancellation);

    /// <summary>Writes the manifest of a tree from its content. It has no stamps, so a sender compares every block.</summary>
    internal static void Scan(string path, Stream manifest, CancellationToken cancellation)
    {
        using var root = OpenRoot(path);
        var output = new TreeWriter(manifest);
        TreeWalk.Run(root, new TreeSender(null, output, cancellation).Write, cancellation);
        output.Finish();
    }

    internal void Write(TreeEntry entry, SafeFileHandle folder, byte[] name)
    {
        var change = _known.ChangeOf(entry);
        if (entry.Kind != S_IFREG)
        {
            _output.Write(entry);
        }
        else if (change == EntryChange.Same)
        {
            _output.Write(entry with { Change = change });
            CopyBlocks(_manifest!, _output);
        }
        else
        {
            WriteFile(entry with { Change = change }, folder, name);
        }
    }

    private static void CopyBlocks(TreeReader input, TreeWriter output)
    {
        while (input.ReadBlock(out var content) is { } block)
        {
            output.Write(block, content);
        }
    }

    /// <param name="receiver">Its next blocks are those that the receiver has. It is <c>null</c> for a new file.</param>
    private static void WriteChanged(IEnumerable<(TreeBlock, ReadOnlyMemory<byte>)> blocks, TreeReader? receiver, TreeWriter output)
    {
        var known = receiver?.ReadBlock(out _);
        foreach (var (block, content) in blocks)
        {
            while (known?.Offset < block.Offset)
            {
                known = receiver!.ReadBlock(out _);
            }

            output.Write(block, block == known ? [] : content.Span);
        }
    }

    private void WriteFile(TreeEntry entry, SafeFileHandle folder, byte[] name)
    {
        using var file = TreeWalk.OpenFile(folder, name, entry.Stamp.Inode);
        _output.Write(file is not null && Settled?.Value?.IsAfter(entry.Stamp.Seconds) == true ? entry : entry with { Stamp = default });
        if (file is null)
        {
            return;
        }

        var receiver = entry.Change == EntryChange.Patched ? _manifest : null;
        if (Clones?.TryAdd(entry, file, name) == true)
        {
            if (receiver is not null)
            {
                CopyBlocks(receiver, _output);
            }

            return;
        }

        // A file that shrinks meanwhile has a new stamp. A manifest has no content.
        var blocks = Blocks.Read(file, FileRanges.DataOf(file, entry.Size, name), _cancellation);
        WriteChanged(_manifest is null ? blocks.Select(one => (one.Block, ReadOnlyMemory<byte>.Empty)) : blocks, receiver, _output);
    }
}

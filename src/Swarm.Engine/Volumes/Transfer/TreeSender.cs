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

    private readonly byte[] _content = new byte[TreeBlock.MaxLength];
    private readonly TreeReader? _manifest;
    private readonly TreeWriter _output;
    private readonly Lazy<SettlingTime?> _settled;
    private readonly CancellationToken _cancellation;
    private readonly KnownEntries _known;

    private TreeSender(TreeReader? manifest, TreeWriter output, Lazy<SettlingTime?> settled, CancellationToken cancellation) =>
        (_manifest, _output, _settled, _cancellation, _known) = (manifest, output, settled, cancellation, new(manifest));

    /// <summary>Writes all entries, but not the end.</summary>
    /// <param name="tryAwaitWrites">
    /// Waits until the writes that have begun have ended. If it returns false, the files that are read get no stamps, so the next pass
    /// reads them again. It is called before the first file is read, and not at all if nothing has changed.
    /// </param>
    internal static void Send(string path, Stream manifest, TreeWriter changes, Func<bool> tryAwaitWrites, CancellationToken cancellation)
    {
        using var root = OpenRoot(path);
        var settled = new Lazy<SettlingTime?>(() => SettlingTime.TryBegin(path, tryAwaitWrites));
        TreeWalk.Run(root, new TreeSender(new TreeReader(manifest), changes, settled, cancellation).Write, cancellation);
    }

    /// <summary>Returns a sender for a receiver that has nothing.</summary>
    internal static TreeSender ToEmpty(TreeWriter output, CancellationToken cancellation) =>
        new(new TreeReader(new MemoryStream([(byte)TreeTag.End])), output, new(() => null), cancellation);

    /// <summary>Writes the manifest of a tree from its content. It has no stamps, so a sender compares every block.</summary>
    internal static void Scan(string path, Stream manifest, CancellationToken cancellation)
    {
        using var root = OpenRoot(path);
        var output = new TreeWriter(manifest);
        TreeWalk.Run(root, new TreeSender(null, output, new(() => null), cancellation).Write, cancellation);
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
            while (_manifest!.ReadBlock(out _) is { } block)
            {
                _output.Write(block, []);
            }
        }
        else
        {
            WriteFile(entry with { Change = change }, folder, name);
        }
    }

    private void WriteFile(TreeEntry entry, SafeFileHandle folder, byte[] name)
    {
        using var file = OpenAt(folder, name, O_NONBLOCK, out var errno);
        if (file is null && !TreeWalk.IsRace(errno))
        {
            throw Failure("open", name, errno);
        }

        var isThere = file is not null && StatOf(file) is { Kind: S_IFREG } stat && stat.Inode == entry.Stamp.Inode;
        _output.Write(isThere && _settled.Value?.IsAfter(entry.Stamp.Seconds) == true ? entry : entry with { Stamp = default });
        if (!isThere)
        {
            return;
        }

        var known = entry.Change == EntryChange.Patched ? _manifest!.ReadBlock(out _) : null;
        foreach (var (start, end) in FileRanges.DataOf(file!, entry.Size, name))
        {
            for (var offset = start; offset < end; )
            {
                _cancellation.ThrowIfCancellationRequested();
                var wanted = (int)Math.Min(end - offset, TreeBlock.MaxLength - (offset % TreeBlock.MaxLength));
                var content = _content.AsSpan(0, RandomAccess.Read(file!, _content.AsSpan(0, wanted), offset));
                if (content.IsEmpty)
                {
                    return; // the file has shrunk, and so has a new stamp
                }

                while (known?.Offset < offset)
                {
                    known = _manifest!.ReadBlock(out _);
                }

                var block = TreeBlock.Of(offset, content);
                _output.Write(block, block == known || _manifest is null ? [] : content);
                offset += content.Length;
            }
        }
    }
}

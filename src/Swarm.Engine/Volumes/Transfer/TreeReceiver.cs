using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>
/// Makes a directory equal to the tree of a <see cref="TreeSender"/>, and writes its new manifest. It works with one name at a time
/// in directories that it has opened, so no transfer can reach outside. Blocking.
/// </summary>
/// <param name="advance">Is told the length of each block, and whether it is about to be written.</param>
internal sealed class TreeReceiver(SafeFileHandle root, TreeReader changes, TreeWriter manifest, Action<int, bool> advance)
{
    private const int ReadWrite = 2;
    private const int Permissions = 0b111_111_111_111;

    private TreeEntry? _next;

    /// <summary>Writes the content of a file, if the changes have only entries. It returns whether the entry's stamp is reliable.</summary>
    internal Func<TreeEntry, SafeFileHandle, bool>? Fill { get; init; }

    internal void Run()
    {
        if (changes.ReadEntry() is not { Path: [], Kind: S_IFDIR } top)
        {
            throw TreeReader.Malformed("it does not begin with a directory");
        }

        manifest.Write(top);
        ReceiveDirectory(top, root, TreeWalk.Self, depth: 0);
        if (_next is not null)
        {
            throw TreeReader.Malformed($"{_next.Text} is in no directory");
        }

        manifest.Finish();
    }

    /// <summary>Compares a tree with a manifest. The content of each block was compared when it was written.</summary>
    internal static void Verify(SafeFileHandle root, Stream manifest, CancellationToken cancellation)
    {
        var expected = new TreeReader(manifest);
        TreeWalk.Run(root, (found, _, _) => Compare(expected.ReadEntry(), found), cancellation);
        if (expected.ReadEntry() is { } missing)
        {
            throw Differs(missing);
        }

        static void Compare(TreeEntry? expected, TreeEntry found)
        {
            if (expected?.IsAlike(found) != true)
            {
                throw Differs(expected ?? found);
            }
        }
    }

    private static IOException Differs(TreeEntry entry) => new($"the copy of {entry.Text} differs from its original");

    private void ReceiveDirectory(TreeEntry entry, SafeFileHandle parent, byte[] name, int depth)
    {
        using var folder = OpenAt(parent, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno);
        var present = new Queue<byte[]>(SortedNames(folder));
        byte[] prefix = [.. entry.Path, 0],
            previous = [];
        _next = changes.ReadEntry();
        while (_next is { } child && child.Path.StartsWith(prefix))
        {
            var childName = child.Path[prefix.Length..];
            if (!IsName(childName) || childName.SequenceCompareTo(previous) <= 0 || depth >= TreeWalk.MaxDepth)
            {
                throw TreeReader.Malformed($"{child.Text} is not a valid next path");
            }

            while (present.TryPeek(out var old) && old.SequenceCompareTo(childName) <= 0)
            {
                if (!present.Dequeue().SequenceEqual(childName) || !IsReused(child, folder, old))
                {
                    Tree.Delete(folder, old);
                }
            }

            Receive(child, folder, previous = childName, depth + 1);
        }

        foreach (var old in present)
        {
            Tree.Delete(folder, old);
        }

        SetMetadata(entry, parent, name, folder);
    }

    private static bool IsName(ReadOnlySpan<byte> name) =>
        name is not ([] or [(byte)'.'] or [(byte)'.', (byte)'.']) && !name.ContainsAny((byte)0, (byte)'/');

    private static bool IsReused(TreeEntry entry, SafeFileHandle folder, byte[] name) =>
        entry is { Kind: S_IFDIR } or { Kind: S_IFREG, Change: not EntryChange.New }
        && TryStat(folder, name, out var stat)
        && stat.Kind == entry.Kind;

    private void Receive(TreeEntry entry, SafeFileHandle folder, byte[] name, int depth)
    {
        if (Fill is not null && entry is { Kind: S_IFREG, Change: not EntryChange.Same })
        {
            using var file = OpenFile(entry, folder, name);
            manifest.Write(Fill(entry, file) ? entry : entry with { Stamp = default });
            SetMetadata(entry, folder, name, file);
            _next = changes.ReadEntry();
            return;
        }

        manifest.Write(entry);
        switch (entry)
        {
            case { Kind: S_IFDIR }:
                MakeDirectory(folder, name);
                ReceiveDirectory(entry, folder, name, depth);
                return;
            case { Kind: S_IFREG, Change: EntryChange.Same }:
                while (changes.ReadBlock(out _) is { } block)
                {
                    manifest.Write(block, []);
                    advance(block.Length, false);
                }

                break;
            case { Kind: S_IFREG }:
                ReceiveFile(entry, folder, name);
                break;
            case { IsHardLink: true }:
                Link(entry, folder, name);
                break;
            case { Kind: S_IFLNK }:
                MakeSymbolicLink(folder, name, entry.Link);
                SetMetadata(entry, folder, name, opened: null);
                break;
            default:
                MakeNode(folder, name, entry.Kind, entry.Device.Major, entry.Device.Minor);
                SetMetadata(entry, folder, name, opened: null);
                break;
        }

        _next = changes.ReadEntry();
    }

    private void Link(TreeEntry entry, SafeFileHandle folder, byte[] name)
    {
        var last = entry.Link.LastIndexOf((byte)0);
        if (last < 0 || !IsName(entry.Link.AsSpan(last + 1)))
        {
            throw TreeReader.Malformed($"{entry.Text} links to no file");
        }

        var directory = entry.Link[..last];
        directory.AsSpan().Replace((byte)0, (byte)'/');
        using var first = OpenInRoot(root, directory, O_DIRECTORY, out var errno) ?? throw Failure("open", directory, errno);
        MakeHardLink(first, entry.Link.AsSpan(last + 1), folder, name);
    }

    private static SafeFileHandle OpenFile(TreeEntry entry, SafeFileHandle folder, byte[] name) =>
        OpenAt(folder, name, entry.Change == EntryChange.New ? ReadWrite | O_CREAT | O_EXCL : ReadWrite, out var errno)
        ?? throw Failure("open", name, errno);

    private void ReceiveFile(TreeEntry entry, SafeFileHandle folder, byte[] name)
    {
        using var file = OpenFile(entry, folder, name);
        var (end, oldSize) = (0L, entry.Change == EntryChange.New ? 0 : (long)StatOf(file).Size);
        while (changes.ReadBlock(out var content) is { } block)
        {
            advance(block.Length, !content.IsEmpty);
            FileRanges.PunchHole(file, end, Math.Min(block.Offset, oldSize), name);
            end = block.Offset + block.Length;
            manifest.Write(block, []);
            if (content.IsEmpty)
            {
                continue;
            }

            RandomAccess.Write(file, content, block.Offset);
            if (TreeBlock.Of(block.Offset, content[..RandomAccess.Read(file, content, block.Offset)]) != block)
            {
                throw Differs(entry);
            }
        }

        // What follows the last block is cut off, and then added again as a hole.
        if (oldSize > end)
        {
            FileCalls.SetLength(file, end, name);
        }

        if (entry.Size != end)
        {
            FileCalls.SetLength(file, entry.Size, name);
        }

        SetMetadata(entry, folder, name, file);
    }

    /// <summary>A change of the owner clears the set-user-ID bit and capabilities, so it comes first.</summary>
    private static void SetMetadata(TreeEntry entry, SafeFileHandle folder, byte[] name, SafeFileHandle? opened)
    {
        ChangeOwnerAt(folder, name, entry.Owner.User, entry.Owner.Group);

        // Even a new file has attributes, if its directory has a default ACL.
        foreach (var surplus in TreeWalk.AttributesOf(folder, name).Where(key => !entry.Attributes.Any(kept => kept.Name == key)))
        {
            ExtendedAttributeCalls.RemoveAt(folder, name, surplus);
        }

        foreach (var (key, value) in entry.Attributes)
        {
            if (ExtendedAttributeCalls.SetAt(folder, name, key, value) != 0)
            {
                throw new IOException($"the file system cannot store attribute {key} of {entry.Text}");
            }
        }

        if (opened is not null)
        {
            FileCalls.ChangeMode(opened, entry.Mode & Permissions, name);
        }
        else if (entry.Kind != S_IFLNK)
        {
            ChangeModeAt(folder, name, entry.Mode & Permissions);
        }

        SetTimeAt(folder, name, entry.Modified);
    }
}

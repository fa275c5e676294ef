using System.Collections.Immutable;
using System.Text;
using Swarm.Images.Archives;
using Swarm.Images.UserNamespaces;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>
/// Reads what <see cref="TreeWriter"/> wrote on another node. Throws <see cref="IOException"/> if it is cut off or malformed.
/// </summary>
/// <param name="ids">Maps the owners, if the sender has written those that containers see.</param>
internal sealed class TreeReader(Stream input, IdMap? ids = null)
{
    /// <summary>Maximum size in bytes of the path, the link and the attributes of one entry.</summary>
    private const int MaxEntrySize = 4 << 20;

    private readonly BinaryReader _reader = new(new BufferedStream(input, 16 << 10));
    private readonly byte[] _content = new byte[TreeBlock.MaxLength];
    private TreeTag? _next;
    private int _budget;

    private TreeTag Next => _next ??= (TreeTag)_reader.ReadByte();

    internal static IOException Malformed(string what) => new($"the transfer is malformed: {what}");

    internal void WaitForStart() => _ = Next;

    /// <summary>Skips the remaining blocks of the current entry. Returns <c>null</c> at the end.</summary>
    internal TreeEntry? ReadEntry()
    {
        while (ReadBlock(out _) is not null) { }

        if (Next == TreeTag.End)
        {
            return null;
        }

        if (Next != TreeTag.Entry)
        {
            throw Malformed($"record {Next} is unknown; both nodes must run the same version");
        }

        (_next, _budget) = (null, MaxEntrySize);
        return new TreeEntry(ReadBytes(), _reader.ReadInt32(), ReadBytes())
        {
            Owner = (ids ?? IdMap.None).ToHost(_reader.ReadUInt32(), _reader.ReadUInt32()),
            Modified = new TarTime(_reader.ReadInt64(), _reader.ReadInt32()),
            Size = _reader.ReadInt64(),
            Device = (_reader.ReadUInt32(), _reader.ReadUInt32()),
            Stamp = (_reader.ReadUInt64(), _reader.ReadInt64(), _reader.ReadUInt32()),
            Change = (EntryChange)_reader.ReadByte(),
            Attributes = ReadAttributes(),
        };
    }

    /// <summary>Returns <c>null</c> after the last block of an entry.</summary>
    /// <param name="content">Valid until the next call. Empty if the block came without it.</param>
    internal TreeBlock? ReadBlock(out Span<byte> content)
    {
        content = [];
        if (Next is not (TreeTag.KnownBlock or TreeTag.BlockWithContent))
        {
            return null;
        }

        Span<byte> hash = stackalloc byte[16];
        var (offset, length) = (_reader.ReadInt64(), _reader.ReadInt32());
        _reader.ReadExactly(hash);
        if (offset < 0 || length is <= 0 or > TreeBlock.MaxLength)
        {
            throw Malformed($"a block has {length} bytes at {offset}");
        }

        if (Next == TreeTag.BlockWithContent)
        {
            _reader.ReadExactly(content = _content.AsSpan(0, length));
        }

        _next = null;
        return new TreeBlock(offset, length, new Guid(hash));
    }

    private ImmutableArray<(string, byte[])> ReadAttributes()
    {
        List<(string, byte[])> attributes = [];
        for (var count = _reader.ReadInt32(); count > 0; count--)
        {
            attributes.Add((Encoding.UTF8.GetString(ReadBytes()), ReadBytes()));
        }

        return [.. attributes];
    }

    private byte[] ReadBytes()
    {
        var length = _reader.ReadInt32();
        if (length < 0 || length > _budget)
        {
            throw Malformed($"an entry has more than {MaxEntrySize} bytes");
        }

        _budget -= length + sizeof(int);
        var bytes = new byte[length];
        _reader.ReadExactly(bytes);
        return bytes;
    }
}

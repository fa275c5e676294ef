using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Netlink;

/// <summary>
/// Builds a netlink message: header, fixed part, attributes (netlink(7)). Numbers are in the machine's byte order.
/// </summary>
public sealed class NetlinkRequest
{
    /// <summary>Larger than any message here. Catches loops that do not end.</summary>
    private const int MaximumBytes = 4096;

    private readonly byte[] _buffer;
    private readonly Stack<int> _nests = new();
    private int _length;

    /// <param name="capacity">Bytes of the buffer. Smaller for requests that are created by the thousand.</param>
    public NetlinkRequest(ushort type, ushort flags, int fixedBytes, int capacity = MaximumBytes)
    {
        _buffer = new byte[capacity];
        MemoryMarshal.Write(_buffer.AsSpan(4), type);
        MemoryMarshal.Write(_buffer.AsSpan(6), (ushort)(flags | FlagRequest));
        _length = HeaderBytes + fixedBytes;
    }

    /// <summary>The fixed part after the header (struct ifinfomsg, ifaddrmsg, rtmsg, ndmsg).</summary>
    public Span<byte> Fixed => _buffer.AsSpan(HeaderBytes);

    public NetlinkRequest Add(ushort type, ReadOnlySpan<byte> value)
    {
        MemoryMarshal.Write(_buffer.AsSpan(_length), (ushort)(AttributeHeaderBytes + value.Length));
        MemoryMarshal.Write(_buffer.AsSpan(_length + 2), type);
        value.CopyTo(_buffer.AsSpan(_length + AttributeHeaderBytes));
        _length = Align(_length + AttributeHeaderBytes + value.Length);
        return this;
    }

    public NetlinkRequest Add(ushort type, int value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        MemoryMarshal.Write(bytes, value);
        return Add(type, bytes);
    }

    /// <summary>nf_tables takes its numbers in network byte order.</summary>
    public NetlinkRequest AddBigEndian(ushort type, int value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return Add(type, bytes);
    }

    public NetlinkRequest Add(ushort type, string value) => Add(type, Encoding.UTF8.GetBytes(value + '\0'));

    /// <summary>Begins an attribute that contains others, until <see cref="End"/>.</summary>
    public NetlinkRequest Nest(ushort type)
    {
        _nests.Push(_length);
        MemoryMarshal.Write(_buffer.AsSpan(_length + 2), type);
        _length += AttributeHeaderBytes;
        return this;
    }

    /// <summary>
    /// Reserves space for a fixed struct inside a nested attribute, such as struct ifinfomsg of a veth's peer.
    /// </summary>
    public Span<byte> Reserve(int bytes)
    {
        var span = _buffer.AsSpan(_length, bytes);
        _length += bytes;
        return span;
    }

    public NetlinkRequest End()
    {
        var start = _nests.Pop();
        MemoryMarshal.Write(_buffer.AsSpan(start), (ushort)(_length - start));
        return this;
    }

    /// <summary>Requests an acknowledgement. Without it, the kernel reports only errors.</summary>
    public NetlinkRequest Acknowledged()
    {
        MemoryMarshal.Write(_buffer.AsSpan(6), (ushort)(MemoryMarshal.Read<ushort>(_buffer.AsSpan(6)) | FlagAck));
        return this;
    }

    public ReadOnlySpan<byte> Finish(uint sequence)
    {
        MemoryMarshal.Write(_buffer, (uint)_length);
        MemoryMarshal.Write(_buffer.AsSpan(8), sequence);
        return _buffer.AsSpan(0, _length);
    }

    public static int Align(int bytes) => (bytes + Alignment - 1) & ~(Alignment - 1);
}

using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;

namespace Swarm.Networking.Floating;

/// <summary>A socket of raw(7) or packet(7) that never blocks. .NET's sockets refuse protocols that they do not know.</summary>
/// <remarks>Errors of the kernel are thrown as <see cref="IOException"/>.</remarks>
internal sealed unsafe partial class RawSocket : IDisposable
{
    // address_families(7), socket(2), socket(7), poll(2), errno(3)
    private const byte Inet = 2,
        Inet6 = 10,
        Packet = 17;
    private const int Datagram = 2,
        Raw = 3,
        NonBlocking = 0x800;
    private const int SolSocket = 1,
        BindToIndex = 62,
        AttachFilter = 26;
    private const int Readable = 1,
        NoBuffers = 105;

    /// <summary>Size of struct sockaddr_in6, the largest address here.</summary>
    private const int AddressBytes = 28;

    private readonly SafeFileHandle _handle;
    private readonly int _link;

    private RawSocket(int family, int type, int protocol, int link)
    {
        var descriptor = socket(family, type | NonBlocking | FileDescriptors.CloseOnExec, protocol);
        _handle = descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw LinuxError.Last("open a raw socket");
        _link = link;
    }

    /// <summary>Opens a socket for one protocol of IP.</summary>
    public static RawSocket ForProtocol(AddressFamily family, int protocol, int link) =>
        new(family == AddressFamily.InterNetworkV6 ? Inet6 : Inet, Raw, protocol, link);

    /// <summary>Opens a socket for <see cref="Broadcast"/>. It receives the frames of one type, and by default none.</summary>
    public static RawSocket ForFrames(int link, ushort etherType = 0) =>
        new(Packet, Datagram, (ushort)IPAddress.HostToNetworkOrder((short)etherType), link);

    public void SetOption(int level, int name, ReadOnlySpan<byte> value) =>
        Check(setsockopt(_handle, level, name, value, value.Length), $"set option {level}/{name} of a raw socket");

    public void SetOption(int level, int name, int value) => SetOption(level, name, BitConverter.GetBytes(value));

    /// <summary>Receives only the packets of the link in which a byte of the IP header has a value.</summary>
    public void ReceiveOnly(int offset, byte value)
    {
        SetOption(SolSocket, BindToIndex, _link);

        // Classic BPF (linux/filter.h): load the byte at SKF_NET_OFF + offset, compare it, and return all bytes or none.
        const int networkHeader = -0x100000;
        var program = stackalloc Instruction[]
        {
            new(0x30, 0, 0, networkHeader + offset),
            new(0x15, 0, 1, value),
            new(6, 0, 0, -1),
            new(6, 0, 0, 0),
        };
        SetOption(SolSocket, AttachFilter, MemoryMarshal.AsBytes<nint>([4, (nint)program]));
    }

    public void Bind(IPAddress source) => Check(bind(_handle, SocketAddressOf(source), AddressBytes), $"use the address {source}");

    public void Send(ReadOnlySpan<byte> message, IPAddress target) => SendTo(message, SocketAddressOf(target), $"send to {target}");

    /// <summary>Sends an Ethernet frame to all machines. The address is a struct sockaddr_ll.</summary>
    public void Broadcast(ReadOnlySpan<byte> payload, ushort etherType) =>
        SendTo(
            payload,
            [
                Packet,
                0,
                (byte)(etherType >> 8),
                (byte)etherType,
                .. BitConverter.GetBytes(_link),
                0,
                0,
                0,
                6,
                255,
                255,
                255,
                255,
                255,
                255,
                0,
                0,
            ],
            "send a broadcast"
        );

    /// <summary>Waits until a packet has arrived, the time has passed, or a signal has come.</summary>
    public void Wait(TimeSpan limit)
    {
        // struct pollfd
        Span<int> watched = [(int)_handle.DangerousGetHandle(), Readable];
        if (
            poll(watched, 1, (int)Math.Max(Math.Ceiling(limit.TotalMilliseconds), 0)) < 0
            && Marshal.GetLastPInvokeError() != LinuxError.Interrupted
        )
        {
            throw LinuxError.Last("wait for a packet");
        }
    }

    /// <summary>Reads a packet.</summary>
    /// <param name="payload">The part of the buffer after the IP header.</param>
    /// <returns>The sender, which has no meaning for a frame, or <c>null</c> if no packet waits.</returns>
    public IPAddress? Receive(Span<byte> buffer, out ReadOnlySpan<byte> payload)
    {
        Span<byte> sender = stackalloc byte[AddressBytes];
        var senderBytes = sender.Length;
        var length = (int)recvfrom(_handle, buffer, buffer.Length, 0, sender, ref senderBytes);
        if (length < 0)
        {
            payload = [];
            return Marshal.GetLastPInvokeError() == LinuxError.Again ? null : throw LinuxError.Last("receive a packet");
        }

        // Only IPv4 delivers its header.
        payload = buffer[(sender[0] == Inet ? (buffer[0] & 0xf) * 4 : 0)..length];
        return new IPAddress(sender[0] == Inet ? sender[4..8] : sender[8..24]);
    }

    public void Dispose() => _handle.Dispose();

    /// <summary>A full queue loses the packet, as the network may.</summary>
    private void SendTo(ReadOnlySpan<byte> message, ReadOnlySpan<byte> target, string what)
    {
        if (
            sendto(_handle, message, message.Length, 0, target, target.Length) < 0
            && Marshal.GetLastPInvokeError() is not (LinuxError.Again or NoBuffers)
        )
        {
            throw LinuxError.Last(what);
        }
    }

    /// <summary>Returns a struct sockaddr_in, or a struct sockaddr_in6 with the link as its scope.</summary>
    private byte[] SocketAddressOf(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetworkV6
            ? [Inet6, 0, 0, 0, 0, 0, 0, 0, .. address.GetAddressBytes(), .. BitConverter.GetBytes(_link)]
            : [Inet, 0, 0, 0, .. address.GetAddressBytes(), .. new byte[AddressBytes - 8]];

    private static void Check(int result, string what)
    {
        if (result != 0)
        {
            throw LinuxError.Last(what);
        }
    }

    /// <summary>struct sock_filter</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Instruction(ushort Code, byte IfTrue, byte IfFalse, int Operand);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int socket(int family, int type, int protocol);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int setsockopt(SafeFileHandle socket, int level, int name, ReadOnlySpan<byte> value, int length);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int bind(SafeFileHandle socket, ReadOnlySpan<byte> address, int length);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint sendto(
        SafeFileHandle socket,
        ReadOnlySpan<byte> bytes,
        nint length,
        int flags,
        ReadOnlySpan<byte> to,
        int toLength
    );

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint recvfrom(
        SafeFileHandle socket,
        Span<byte> bytes,
        nint length,
        int flags,
        Span<byte> from,
        ref int fromLength
    );

    [LibraryImport("libc", SetLastError = true)]
    private static partial int poll(Span<int> descriptors, nint count, int milliseconds);
}

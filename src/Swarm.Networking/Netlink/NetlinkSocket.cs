using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Netlink;

/// <summary>Parses an object of the kernel's answer. Returns `null` to skip it.</summary>
public delegate T? NetlinkParser<T>(ReadOnlySpan<byte> payload)
    where T : class;

/// <summary>
/// Sends netlink requests of any family and reads the kernel's answers (netlink(7)). Not thread-safe.
/// </summary>
/// <param name="receiveBytes">Size of the receive buffer. Sockets that never list objects need less.</param>
public sealed unsafe partial class NetlinkSocket(int protocol, int receiveBytes = NetlinkSocket.ReceiveBytes) : IDisposable
{
    /// <summary>The kernel sends at most 32 KiB of a listing at once (netlink_dump).</summary>
    private const int ReceiveBytes = 64 * 1024;

    private const int MaxBatchBytes = 16 * 1024 * 1024;

    /// <summary>The errors of this many changes fit into the kernel's default receive buffer.</summary>
    private const int ChangesPerMessage = 100;

    /// <summary>Attempts to list objects that change during the listing.</summary>
    private const int DumpAttempts = 8;

    private readonly SafeFileHandle _socket = Native.Open(protocol);
    private readonly byte[] _received = new byte[receiveBytes];
    private uint _sequence = 1;

    public void Dispose() => _socket.Dispose();

    /// <summary>The file descriptor, for epoll.</summary>
    public int Descriptor => (int)_socket.DangerousGetHandle();

    /// <summary>Subscribes to notifications about changes (netlink(7), NETLINK_ADD_MEMBERSHIP).</summary>
    public void Subscribe(params int[] groups) => Native.Join(_socket, groups);

    /// <summary>
    /// Reads one datagram of notifications. Returns the message types, or `null` if the kernel dropped some.
    /// </summary>
    public IReadOnlyList<ushort>? ReadChanges()
    {
        const int noBufferSpace = 105; // ENOBUFS: the receive buffer was full
        int count;
        try
        {
            count = Native.Receive(_socket, _received, "receive notifications");
        }
        catch (NetlinkException error) when (error.Errno == noBufferSpace)
        {
            return null;
        }

        var types = new List<ushort>();
        for (
            var at = 0;
            at + HeaderBytes <= count && MemoryMarshal.Read<int>(_received.AsSpan(at)) is var length && length >= HeaderBytes;
            at += NetlinkRequest.Align(length)
        )
        {
            types.Add(MemoryMarshal.Read<ushort>(_received.AsSpan(at + 4)));
        }

        return types;
    }

    /// <summary>Reads and parses one datagram of notifications.</summary>
    public List<T> ReadNotifications<T>(NetlinkParser<T> parse)
        where T : class => [.. Receive("receive notifications", from: 0).Select(message => parse(Payload(message))).OfType<T>()];

    /// <summary>Sends a change and waits for its acknowledgement.</summary>
    public void Change(NetlinkRequest request, string what)
    {
        Native.Send(_socket, request.Finish(++_sequence), what);
        foreach (var message in Receive(what))
        {
            if (message.Type == MessageError)
            {
                Acknowledge(Payload(message), message.Flags, what);
                return;
            }
        }

        throw new InvalidDataException($"{what}: the kernel did not answer");
    }

    /// <summary>
    /// Sends an nfnetlink batch, which takes effect as a whole or not at all. It includes the messages that begin and
    /// end the batch. Only the last change may request an acknowledgement; errors are always reported. The socket is
    /// unusable after an error.
    /// </summary>
    public void Batch(IReadOnlyList<NetlinkRequest> messages, string what)
    {
        var first = _sequence + 1;
        using var bytes = new MemoryStream();
        foreach (var message in messages)
        {
            bytes.Write(message.Finish(++_sequence));
        }

        Native.Send(_socket, bytes.GetBuffer().AsSpan(0, (int)bytes.Length), what);
        foreach (var message in Receive(what, first))
        {
            if (message.Type == MessageError)
            {
                Acknowledge(Payload(message), message.Flags, what);
                return;
            }
        }

        throw new InvalidDataException($"{what}: the kernel did not answer");
    }

    /// <summary>
    /// Sends many independent changes with few system calls. All are tried before the first error that is not tolerated
    /// is thrown.
    /// </summary>
    public void ChangeMany(IReadOnlyList<NetlinkRequest> requests, string what, Predicate<NetlinkException>? tolerates = null)
    {
        NetlinkException? failure = null;
        foreach (var chunk in requests.Chunk(ChangesPerMessage))
        {
            var first = _sequence + 1;
            chunk[^1].Acknowledged();
            using var bytes = new MemoryStream();
            foreach (var request in chunk)
            {
                bytes.Write(request.Finish(++_sequence));
            }

            Native.Send(_socket, bytes.GetBuffer().AsSpan(0, (int)bytes.Length), what);
            for (var isAnswered = false; !isAnswered; )
            {
                foreach (var message in Receive(what, first).Where(message => message.Type == MessageError))
                {
                    isAnswered |= message.Sequence == _sequence;
                    try
                    {
                        Acknowledge(Payload(message), message.Flags, what);
                    }
                    catch (NetlinkException error)
                    {
                        failure ??= tolerates?.Invoke(error) == true ? null : error;
                    }
                }
            }
        }

        if (failure is not null)
        {
            throw failure;
        }
    }

    /// <summary>Enlarges the send buffer for batches of more than 200 KB, the usual limit.</summary>
    public void AllowLargeBatches() => Native.SetSendBuffer(_socket, MaxBatchBytes);

    /// <summary>Lists all objects of a kind.</summary>
    public List<T> Dump<T>(Func<NetlinkRequest> request, string what, NetlinkParser<T> parse)
        where T : class
    {
        for (var attempt = 0; attempt < DumpAttempts; attempt++)
        {
            if (TryDump(request(), what, parse) is { } all)
            {
                return all;
            }
        }

        throw new NetlinkException(what + ": changed during each of several attempts", Interrupted);
    }

    private List<T>? TryDump<T>(NetlinkRequest request, string what, NetlinkParser<T> parse)
        where T : class
    {
        Native.Send(_socket, request.Finish(++_sequence), what);
        var all = new List<T>();
        var interrupted = false;
        while (true)
        {
            foreach (var message in Receive(what))
            {
                interrupted |= (message.Flags & FlagDumpInterrupted) != 0;
                switch (message.Type)
                {
                    case MessageDone:
                        return interrupted ? null : all;
                    case MessageError:
                        Acknowledge(Payload(message), message.Flags, what);
                        break;
                    default:
                        if (parse(Payload(message)) is { } item)
                        {
                            all.Add(item);
                        }

                        break;
                }
            }
        }
    }

    /// <summary>Returns one object, or `null` if it does not exist.</summary>
    public T? Get<T>(NetlinkRequest request, string what, NetlinkParser<T> parse)
        where T : class
    {
        Native.Send(_socket, request.Finish(++_sequence), what);
        foreach (var message in Receive(what))
        {
            if (message.Type != MessageError)
            {
                return parse(Payload(message));
            }

            try
            {
                Acknowledge(Payload(message), message.Flags, what);
            }
            catch (NetlinkException error) when (error.IsMissing)
            {
                return null;
            }
        }

        throw new InvalidDataException($"{what}: the kernel did not answer");
    }

    private readonly record struct Message(ushort Type, ushort Flags, uint Sequence, int Offset, int Length);

    private ReadOnlySpan<byte> Payload(Message message) => _received.AsSpan(message.Offset, message.Length);

    /// <summary>
    /// Reads one datagram and returns its messages. Skips late answers to requests before <paramref name="from"/>, or
    /// before the last request if it is `null`.
    /// </summary>
    private List<Message> Receive(string what, uint? from = null)
    {
        var oldest = from ?? _sequence;
        var messages = new List<Message>();
        while (messages.Count == 0)
        {
            var count = Native.Receive(_socket, _received, what);
            for (var at = 0; at + HeaderBytes <= count; )
            {
                var length = MemoryMarshal.Read<int>(_received.AsSpan(at));
                if (length < HeaderBytes || at + length > count)
                {
                    throw new InvalidDataException($"{what}: netlink message of {length} bytes in {count - at}");
                }

                if (MemoryMarshal.Read<uint>(_received.AsSpan(at + 8)) is var answered && answered >= oldest && answered <= _sequence)
                {
                    var type = MemoryMarshal.Read<ushort>(_received.AsSpan(at + 4));
                    var flags = MemoryMarshal.Read<ushort>(_received.AsSpan(at + 6));
                    messages.Add(new Message(type, flags, answered, at + HeaderBytes, length - HeaderBytes));
                }

                at += NetlinkRequest.Align(length);
            }
        }

        return messages;
    }

    /// <summary>
    /// Throws if an acknowledgement has an error. It is a struct nlmsgerr: the negative errno, the header of the
    /// request without its body (NETLINK_CAP_ACK), then the kernel's explanation.
    /// </summary>
    private static void Acknowledge(ReadOnlySpan<byte> payload, ushort flags, string what)
    {
        var errno = -MemoryMarshal.Read<int>(payload);
        if (errno == 0)
        {
            return;
        }

        string? text = null;
        if ((flags & FlagAckTlvs) != 0)
        {
            var attributes = new NetlinkAttributes(payload[(sizeof(int) + HeaderBytes)..]);
            while (attributes.Next())
            {
                text = attributes.Type == ErrorAttributeMessage ? attributes.Text : text;
            }
        }

        throw new NetlinkException(what, errno, text);
    }
}

using System.Buffers.Binary;

namespace Swarm.Engine.Shim;

/// <summary>
/// The frames that the shim and its clients exchange over a stream socket. A frame has a header of eight bytes (kind,
/// three zeros, big-endian length) and a payload. Output frames are identical to Docker's multiplexed attach stream, so
/// that the daemon passes them on unchanged.
/// </summary>
public enum ShimFrameKind : byte
{
    /// <summary>From a client to the shim: input for the process. An empty payload ends the input.</summary>
    Stdin = 0,
    Stdout = 1,
    Stderr = 2,

    /// <summary>
    /// From the daemon to a client: an error that ends the stream. Docker's clients print the payload and fail.
    /// </summary>
    StreamError = 3,

    /// <summary>The shim is listening and waits for <see cref="Start"/>.</summary>
    Ready = 10,

    /// <summary>The process is running. Payload: its pid in decimal.</summary>
    Started = 11,

    /// <summary>The process could not be started. Payload: the runtime's log.</summary>
    Failed = 12,

    /// <summary>The process has ended. Payload: the <see cref="ExitRecord"/>, which is already durable.</summary>
    Exited = 13,

    /// <summary>The log has grown since the last such frame.</summary>
    Logged = 14,

    /// <summary>Reply to <see cref="Hello"/>. The client receives everything from here on.</summary>
    Attached = 15,

    /// <summary>The kernel has killed a process for lack of memory. Payload: the kills of this run so far, in decimal.</summary>
    OomKilled = 16,

    /// <summary>Reply to <see cref="WatchLease"/>.</summary>
    WatchesLease = 17,

    /// <summary>First frame of a client. Payload: one byte of <see cref="ShimInterest"/>.</summary>
    Hello = 20,
    Start = 21,

    /// <summary>Sends a signal to the process. Payload: its number in one byte.</summary>
    Signal = 22,

    /// <summary>Resizes the terminal. Payload: rows and columns as big-endian 16-bit numbers.</summary>
    Resize = 23,

    /// <summary>First frame of the daemon: what the shim has to run. Payload: <see cref="ShimOptions.ToPayload"/>.</summary>
    Options = 24,

    /// <summary>Asks the shim to follow the <see cref="LeaseFile"/> for the rest of the run.</summary>
    WatchLease = 25,
}

/// <summary>The frames that a client sends and wants to receive.</summary>
[Flags]
internal enum ShimInterest : byte
{
    None = 0,
    Stdin = 1,
    Stdout = 2,
    Stderr = 4,

    /// <summary>
    /// The frames <see cref="ShimFrameKind.Started"/>, <see cref="ShimFrameKind.Failed"/> and <see
    /// cref="ShimFrameKind.Exited"/>.
    /// </summary>
    Lifecycle = 8,
    Log = 16,
}

public static class ShimFrame
{
    public const int HeaderSize = 8;

    /// <summary>Maximum bytes of a payload.</summary>
    public const int MaximumPayload = 32 * 1024;

    public static void WriteHeader(Span<byte> header, ShimFrameKind kind, int length)
    {
        header[..HeaderSize].Clear();
        header[0] = (byte)kind;
        BinaryPrimitives.WriteInt32BigEndian(header[4..], length);
    }

    public static byte[] Of(ShimFrameKind kind, ReadOnlySpan<byte> payload)
    {
        var frame = new byte[HeaderSize + payload.Length];
        WriteHeader(frame, kind, payload.Length);
        payload.CopyTo(frame.AsSpan(HeaderSize));
        return frame;
    }

    public static (ShimFrameKind Kind, int Length) ReadHeader(ReadOnlySpan<byte> header) =>
        ((ShimFrameKind)header[0], BinaryPrimitives.ReadInt32BigEndian(header[4..]));
}

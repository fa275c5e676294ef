using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>A received frame. Its memory is valid until the next read.</summary>
/// <param name="Whole">Header and payload.</param>
internal readonly record struct ReceivedFrame(ShimFrameKind Kind, ReadOnlyMemory<byte> Payload, ReadOnlyMemory<byte> Whole);

/// <summary>
/// The daemon's connection to a shim. Only one caller may read at a time. Several may write, because each frame is sent
/// at once.
/// </summary>
internal sealed class ShimConnection(Socket socket) : IDisposable
{
    // Starts small, because most connections only wait for the exit. The buffer grows for those that receive output.
    private byte[] _buffer = new byte[256];
    private int _start,
        _end;

    /// <summary>Connects to the shim that listens in <paramref name="bundle"/>. Returns `null` if there is none.</summary>
    public static async Task<ShimConnection?> ConnectAsync(string bundle, ShimInterest interest, CancellationToken cancellation)
    {
        if (!File.Exists(Path.Combine(bundle, ShimLoop.SocketName)))
        {
            return null;
        }

        // The path of a socket is limited to 107 bytes. A path through the folder's descriptor is always short enough.
        var folder = FileDescriptors.Open(bundle, FileDescriptors.PathOnly | FileDescriptors.Directory);
        using var closing = new SafeFileHandle(folder, ownsHandle: true);
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint($"/proc/self/fd/{folder}/{ShimLoop.SocketName}"), cancellation);
            var connection = new ShimConnection(socket);
            await connection.SendAsync(ShimFrameKind.Hello, new[] { (byte)interest }, cancellation);
            return connection;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }

    /// <exception cref="SocketException">The shim has ended.</exception>
    public async Task SendAsync(ShimFrameKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation)
    {
        var frame = ShimFrame.Of(kind, payload.Span);
        for (var sent = 0; sent < frame.Length; )
        {
            sent += await socket.SendAsync(frame.AsMemory(sent), cancellation);
        }
    }

    /// <summary>Reads the next frame. Returns `null` if the shim has ended or closed the connection.</summary>
    public async ValueTask<ReceivedFrame?> ReadAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var available = _end - _start;
            if (available >= ShimFrame.HeaderSize)
            {
                var (kind, length) = ShimFrame.ReadHeader(_buffer.AsSpan(_start));
                var size = ShimFrame.HeaderSize + length;
                if (available >= size)
                {
                    var whole = _buffer.AsMemory(_start, size);
                    _start += size;
                    return new ReceivedFrame(kind, whole[ShimFrame.HeaderSize..], whole);
                }

                MakeRoom(size);
            }
            else
            {
                MakeRoom(ShimFrame.HeaderSize);
            }

            int count;
            try
            {
                count = await socket.ReceiveAsync(_buffer.AsMemory(_end), cancellation);
            }
            catch (SocketException)
            {
                return null;
            }

            if (count == 0)
            {
                return null;
            }

            _end += count;
        }
    }

    public void Dispose() => socket.Dispose();

    private void MakeRoom(int size)
    {
        var kept = _buffer.AsSpan(_start, _end - _start);
        if (_buffer.Length < size)
        {
            var larger = new byte[2 * (ShimFrame.HeaderSize + ShimFrame.MaximumPayload)];
            kept.CopyTo(larger);
            _buffer = larger;
        }
        else if (_start > 0)
        {
            kept.CopyTo(_buffer);
        }

        (_start, _end) = (0, kept.Length);
    }
}

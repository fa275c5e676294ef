using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Swarm.Benchmarks;

/// <summary>
/// A minimal HTTP/1.1 client on one persistent connection. It shares the machine with the managers, so it must use as
/// little processor time as possible.
/// </summary>
internal sealed class RawConnection : IDisposable
{
    private readonly Socket _socket;
    private readonly byte[] _buffer = new byte[1 << 20];

    public RawConnection(string socket)
        : this(new UnixDomainSocketEndPoint(socket)) { }

    public RawConnection(EndPoint endpoint)
    {
        _socket =
            endpoint is IPEndPoint
                ? new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
                : new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        _socket.Connect(endpoint);
    }

    public static byte[] Post(string path, string body) =>
        Encoding.UTF8.GetBytes(
            $"POST {path} HTTP/1.1\r\nHost: d\r\nContent-Type: application/json\r\n"
                + $"Content-Length: {Encoding.UTF8.GetByteCount(body)}\r\n\r\n{body}"
        );

    /// <summary>Creates a request without a body.</summary>
    public static byte[] Request(string method, string path) => Encoding.UTF8.GetBytes($"{method} {path} HTTP/1.1\r\nHost: d\r\n\r\n");

    /// <summary>
    /// Sends a request and returns the response body, which is valid until the next call. Blocks, because a thread
    /// waiting in the kernel costs the least.
    /// </summary>
    /// <exception cref="InvalidDataException">The response is not a success.</exception>
    public ReadOnlySpan<byte> Send(ReadOnlySpan<byte> request)
    {
        _socket.Send(request);
        var length = 0;
        while (true)
        {
            var read = _socket.Receive(_buffer.AsSpan(length));
            if (read == 0)
            {
                throw new InvalidDataException("the engine closed the connection");
            }

            length += read;
            if (Body(_buffer.AsSpan(0, length)) is var (status, start, size) && length >= start + size)
            {
                return status is >= 200 and < 300
                    ? _buffer.AsSpan(start, size)
                    : throw new InvalidDataException(Encoding.UTF8.GetString(_buffer, 0, length));
            }
        }
    }

    /// <summary>
    /// Returns the string value of a property. The JSON must contain no white space and only one property of that name.
    /// </summary>
    /// <exception cref="InvalidDataException">The property does not exist.</exception>
    public static string Text(ReadOnlySpan<byte> json, string name)
    {
        var start = json.IndexOf(Encoding.UTF8.GetBytes($"\"{name}\":\""));
        if (start < 0)
        {
            throw new InvalidDataException(Encoding.UTF8.GetString(json));
        }

        var text = json[(start + name.Length + 4)..];
        return Encoding.UTF8.GetString(text[..text.IndexOf((byte)'"')]);
    }

    public void Dispose() => _socket.Dispose();

    private static (int Status, int Start, int Size)? Body(ReadOnlySpan<byte> answer)
    {
        var end = answer.IndexOf("\r\n\r\n"u8);
        if (end < 0)
        {
            return null;
        }

        var head = answer[..end];
        var status = Number(head[9..]);
        if (head.IndexOf("\r\nContent-Length: "u8) is >= 0 and var at)
        {
            return (status, end + 4, Number(head[(at + 18)..]));
        }

        // A chunked response. Only its first chunk is returned, which is all of a small one.
        var chunk = answer[(end + 4)..];
        var first = chunk.IndexOf("\r\n"u8);
        if (first < 0 || !chunk.EndsWith("\r\n0\r\n\r\n"u8))
        {
            return null;
        }

        return (status, end + 4 + first + 2, Number(chunk, 'x'));
    }

    private static int Number(ReadOnlySpan<byte> text, char format = 'D') =>
        Utf8Parser.TryParse(text, out int number, out _, format)
            ? number
            : throw new InvalidDataException($"not a number: {Encoding.UTF8.GetString(text)}");
}

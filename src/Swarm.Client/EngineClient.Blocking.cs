using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Swarm.Linux;

namespace Swarm.Api.Client;

/// <summary>Sends requests on the calling thread.</summary>
public sealed partial class EngineClient
{
    private const int ChunkSize = 16 * 1024;

    /// <summary>
    /// Maximum length of a Unix socket's path in bytes (unix(7)). Longer ones go through HttpClient, which reports the
    /// error.
    /// </summary>
    private const int MaxPath = 107;

    /// <summary>Whether requests that only read and cannot be cancelled work like <see cref="ReadJson"/>.</summary>
    public bool PrefersBlocking { get; init; }

    /// <summary>
    /// Gets a JSON response and blocks until it is complete. For programs that end after one request: starting the
    /// threads of <see cref="HttpClient"/> takes longer than the request.
    /// </summary>
    /// <param name="path">The path without the API version, such as /containers/json?all=1.</param>
    public JsonElement ReadJson(string path) => ReadBytes(path) is { Length: > 0 } body ? JsonElement.Parse(body) : default;

    private byte[] ReadBytes(string path)
    {
        var sent = _version;
        try
        {
            return ReadBytesOnce(path);
        }
        catch (EngineClientException e) when (TryChangeVersion(e, sent))
        {
            return ReadBytesOnce(path);
        }
    }

    private byte[] ReadBytesOnce(string path)
    {
        if (Endpoint.SocketPath is not { } socket || Encoding.UTF8.GetByteCount(socket) > MaxPath)
        {
            return BytesAsync(HttpMethod.Get, path, CancellationToken.None).GetAwaiter().GetResult();
        }

        byte[] answer;
        try
        {
            answer = Exchange(socket, Prefix + path);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            throw new EngineUnreachableException(Endpoint, e);
        }

        var end = answer.AsSpan().IndexOf("\r\n\r\n"u8);
        var head = end < 0 ? [] : Encoding.ASCII.GetString(answer, 0, end).Split("\r\n");
        if (
            head is not [var line, ..]
            || line.Split(' ') is not [_, var code, ..]
            || !int.TryParse(code, CultureInfo.InvariantCulture, out var status)
        )
        {
            throw new EngineUnreachableException(Endpoint, new IOException("the connection was closed before the response"));
        }

        var body = answer[(end + 4)..];
        if (status != (int)HttpStatusCode.OK)
        {
            var text = Encoding.UTF8.GetString(body);
            throw new EngineClientException((HttpStatusCode)status, MessageOf(text) ?? (text.Length > 0 ? text : line));
        }

        if (Header(head, "Content-Length") is { } length && length != body.Length.ToString(CultureInfo.InvariantCulture))
        {
            throw new EngineUnreachableException(Endpoint, new IOException("the connection was closed during the response"));
        }

        return body;
    }

    /// <summary>Returns the whole response. With HTTP 1.0, the engine closes the connection at its end.</summary>
    /// <exception cref="SocketException">The user may not use the socket.</exception>
    /// <exception cref="IOException">No process listens on the socket, or the connection broke.</exception>
    private static byte[] Exchange(string path, string request)
    {
        var socket = LocalSocket.Connect(path);
        if (socket < 0)
        {
            throw socket == -LinuxError.AccessDenied
                ? new SocketException((int)SocketError.AccessDenied)
                : LinuxError.Of("connect to " + path, -socket);
        }

        try
        {
            var head = Encoding.ASCII.GetBytes($"GET {request} HTTP/1.0\r\nHost: localhost\r\nUser-Agent: {Agent}\r\n\r\n");
            for (var sent = 0; sent < head.Length; )
            {
                sent += Count(FileDescriptors.Write(socket, head.AsSpan(sent)));
            }

            var answer = new byte[ChunkSize];
            for (var length = 0; ; )
            {
                if (length == answer.Length)
                {
                    Array.Resize(ref answer, length * 2);
                }

                var read = FileDescriptors.Read(socket, answer.AsSpan(length));
                if (read == 0)
                {
                    return answer[..length];
                }

                length += Count(read);
            }
        }
        finally
        {
            FileDescriptors.Close(socket);
        }

        static int Count(int result) =>
            result >= 0 ? result
            : result == -LinuxError.Interrupted ? 0
            : throw LinuxError.Of("request", -result);
    }
}

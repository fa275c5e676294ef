using System.Globalization;
using System.Text;

namespace Swarm.Proxy.Tests.Differential;

/// <summary>Reads and writes HTTP/1 without a library that would tidy it.</summary>
internal sealed class Wire(Stream stream)
{
    private readonly byte[] _buffer = new byte[16 << 10];
    private ReadOnlyMemory<byte> _unread;

    internal async Task WriteAsync(string text) => await stream.WriteAsync(Encoding.Latin1.GetBytes(text));

    internal Task WriteHeadAsync(Message message)
    {
        string[] framing = message.Framing switch
        {
            Framing.Length => [$"Content-Length: {message.Body.Length}"],
            Framing.Chunks => ["Transfer-Encoding: chunked"],
            Framing.Close => ["Connection: close"],
            _ => [],
        };
        return WriteAsync(string.Join("\r\n", [message.Line, .. message.Headers, .. framing, "", ""]));
    }

    internal Task WritePartAsync(Message message, string part) =>
        WriteAsync(message.Framing == Framing.Chunks && part.Length > 0 ? $"{part.Length:X};x=y\r\n{part}\r\n" : part);

    internal Task WriteEndAsync(Message message) =>
        WriteAsync(message.Framing == Framing.Chunks ? string.Join("\r\n", ["0", .. message.Trailers, "", ""]) : "");

    internal async Task<bool> HasMoreAsync()
    {
        if (_unread.IsEmpty)
        {
            var count = await stream.ReadAsync(_buffer);
            _unread = _buffer.AsMemory(0, count);
        }

        return !_unread.IsEmpty;
    }

    /// <summary>Reads the first line, without its version, and the headers.</summary>
    internal async Task<Seen> ReadHeadAsync(Seen seen)
    {
        var line = await ReadLineAsync();
        await ReadFieldsAsync(seen, "");
        seen.Line = line.Replace("HTTP/1.1", "").Replace("HTTP/1.0", "").Trim();
        return seen;
    }

    /// <param name="unframed">The length of a body without a header that tells it.</param>
    internal async Task ReadBodyAsync(Seen seen, int unframed)
    {
        if (seen["transfer-encoding"] is null)
        {
            await ReadAsync(seen, seen["content-length"] is { } length ? int.Parse(length, CultureInfo.InvariantCulture) : unframed);
            return;
        }

        while (Convert.ToInt32((await ReadLineAsync()).Split(';')[0], 16) is > 0 and var size)
        {
            await ReadAsync(seen, size);
            Assert.Empty(await ReadLineAsync());
        }

        await ReadFieldsAsync(seen, "trailer ");
    }

    internal async Task ReadAsync(Seen seen, int count = int.MaxValue)
    {
        while (count > 0 && await HasMoreAsync())
        {
            var part = Take(Math.Min(count, _unread.Length));
            (seen.Body, count) = (seen.Body + part, count - part.Length);
        }
    }

    private async Task ReadFieldsAsync(Seen seen, string prefix)
    {
        while ((await ReadLineAsync()).Split(':', 2) is [var name, var value])
        {
            seen.Add(prefix + name, value.Trim(' '));
        }
    }

    private async Task<string> ReadLineAsync()
    {
        var line = "";
        while (!line.EndsWith("\r\n", StringComparison.Ordinal))
        {
            Assert.True(await HasMoreAsync(), "the connection ended within a line");
            line += Take(_unread.Span.IndexOf((byte)'\n') is >= 0 and var end ? end + 1 : _unread.Length);
        }

        return line[..^2];
    }

    private string Take(int count)
    {
        var text = Encoding.Latin1.GetString(_unread.Span[..count]);
        _unread = _unread[count..];
        return text;
    }
}

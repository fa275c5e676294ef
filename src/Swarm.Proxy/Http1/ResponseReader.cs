using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using Swarm.Proxy.Backends;

namespace Swarm.Proxy.Http1;

/// <summary>
/// Reads one response of a task (RFC 9112). It throws <see cref="IOException"/> if the response ends early, and
/// <see cref="InvalidDataException"/> if it is malformed.
/// </summary>
internal sealed class ResponseReader(TaskConnection task)
{
    /// <summary>Where the body goes. It is flushed before each read, so the client never waits for bytes that the proxy has.</summary>
    private PipeWriter? _client;

    private static ReadOnlySpan<byte> Start => "HTTP/1."u8;

    internal async ValueTask<ResponseHead> ReadHeadAsync()
    {
        while (!task.Buffered.StartsWith(Start))
        {
            if (!Start.StartsWith(task.Buffered))
            {
                throw new InvalidDataException("its answer is not HTTP/1; if it expects TLS, set the label swarm.http.scheme=https");
            }

            EnsureMore(await task.TryReadAsync());
        }

        var statusLine = Encoding.Latin1.GetString(TakeLine(await FindLineAsync(Fields.MaxBytes)));
        return new ResponseHead(statusLine, await ReadFieldsAsync());
    }

    /// <param name="length"><c>null</c> copies until the task closes the connection.</param>
    internal async ValueTask CopyAsync(PipeWriter client, long? length)
    {
        _client = client;
        while (length != 0)
        {
            if (task.Buffered.IsEmpty && !await TryReadAsync())
            {
                EnsureMore(length is null && task.Failure is null && !task.Closed.IsCancellationRequested);
                return;
            }

            var count = (int)Math.Min(task.Buffered.Length, length ?? long.MaxValue);
            client.Write(task.Take(count));
            length -= count;
        }
    }

    /// <summary>Copies all chunks except the last, empty one, and returns the trailers.</summary>
    /// <param name="isFramed">Whether the client gets chunks too.</param>
    internal async ValueTask<List<(string Name, string Value)>> CopyChunksAsync(PipeWriter client, bool isFramed)
    {
        _client = client;
        while (SizeOf(TakeLine(await FindLineAsync(Fields.MaxBytes))) is > 0 and var size)
        {
            if (isFramed)
            {
                client.WriteChunkSize(size);
            }

            await CopyAsync(client, size);
            if (isFramed)
            {
                client.WriteLine();
            }

            if (!TakeLine(await FindLineAsync(Fields.MaxBytes)).IsEmpty)
            {
                throw new InvalidDataException("a chunk of its answer is longer than announced");
            }
        }

        return await ReadFieldsAsync();
    }

    private static long SizeOf(ReadOnlySpan<byte> line)
    {
        var digits = line.IndexOf((byte)';') is >= 0 and var extension ? line[..extension] : line;
        if (!long.TryParse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var size) || size < 0)
        {
            throw new InvalidDataException("a chunk of its answer has no valid size");
        }

        return size;
    }

    private static string TextOf(ReadOnlySpan<byte> bytes) => Fields.Printable(Encoding.Latin1.GetString(bytes.Trim(" \t"u8)));

    /// <summary>Joins folded lines (section 5.2). Lines without a colon are skipped, as browsers do.</summary>
    private async ValueTask<List<(string Name, string Value)>> ReadFieldsAsync()
    {
        List<(string Name, string Value)> fields = new(capacity: 8);
        for (var (count, room) = (0, Fields.MaxBytes); count <= Fields.MaxCount; count++)
        {
            var line = TakeLine(await FindLineAsync(room));
            room -= line.Length;
            if (line.IsEmpty)
            {
                return fields;
            }

            if (line[0] is (byte)' ' or (byte)'\t' && fields is [.., var last])
            {
                fields[^1] = (last.Name, $"{last.Value} {TextOf(line)}".Trim(' '));
            }
            else if (line.IndexOf((byte)':') is > 0 and var colon)
            {
                fields.Add((TextOf(line[..colon]), TextOf(line[(colon + 1)..])));
            }
        }

        throw new InvalidDataException($"its answer has more than {Fields.MaxCount} headers");
    }

    /// <summary>Reads until a whole line is buffered, and returns its length. CGI programs end lines without a carriage return.</summary>
    private async ValueTask<int> FindLineAsync(int room)
    {
        int end;
        while ((end = task.Buffered.IndexOf((byte)'\n')) < 0 && task.Buffered.Length <= room)
        {
            EnsureMore(await TryReadAsync());
        }

        if (end < 0 || end > room)
        {
            throw new InvalidDataException($"the headers of its answer exceed {Fields.MaxBytes >> 10} KiB");
        }

        return end + 1;
    }

    private ReadOnlySpan<byte> TakeLine(int length) => task.Take(length).TrimEnd("\r\n"u8);

    private async ValueTask<bool> TryReadAsync()
    {
        if (_client is not null)
        {
            await _client.FlushAsync(task.Closed);
        }

        return await task.TryReadAsync();
    }

    private void EnsureMore(bool isRead)
    {
        if (!isRead)
        {
            throw new IOException($"it closed the connection {(task.HasAnswered ? "in the middle of its" : "without an")} answer");
        }
    }
}

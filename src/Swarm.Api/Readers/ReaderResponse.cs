using System.Buffers;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Linux;

namespace Swarm.Api.Readers;

/// <summary>Passes on the allowed fields of a response, in which each line is a JSON value. Nothing else reaches the client.</summary>
internal sealed class ReaderResponse(HttpResponse response, Stream client, ReaderRoute route) : SequentialStream
{
    private readonly ArrayBufferWriter<byte> _line = new();

    public override bool CanRead => false;

    public override bool CanWrite => true;

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!response.HasStarted)
        {
            response.ContentLength = null; // it counts the hidden fields too
        }

        while (buffer.Span.IndexOf((byte)'\n') is >= 0 and var end)
        {
            _line.Write(buffer.Span[..end]);
            buffer = buffer[(end + 1)..];
            var allowed = Filter(_line.WrittenMemory);
            _line.ResetWrittenCount();
            await client.WriteAsync(allowed, cancellationToken);
        }

        _line.Write(buffer.Span);
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => client.FlushAsync(cancellationToken);

    public override void Flush() => throw new NotSupportedException();

    private ReadOnlyMemory<byte> Filter(ReadOnlyMemory<byte> line)
    {
        using var document = JsonDocument.Parse(line);
        var output = new ArrayBufferWriter<byte>();
        if (route.Includes(document.RootElement))
        {
            using var writer = new Utf8JsonWriter(output, JsonResponses.Plain);
            route.Fields!.Copy(document.RootElement, writer);
            writer.Flush();
            output.Write("\n"u8);
        }

        return output.WrittenMemory;
    }
}

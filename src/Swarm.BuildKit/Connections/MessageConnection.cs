using Google.Protobuf;
using Grpc.Core;
using Swarm.Api.Http;
using Swarm.BuildKit.Protocol;

namespace Swarm.BuildKit.Connections;

/// <summary>A byte stream that is transported in the messages of a gRPC call.</summary>
public sealed class MessageConnection(IAsyncStreamReader<BytesMessage> input, IAsyncStreamWriter<BytesMessage> output) : ConnectionStream
{
    private ReadOnlyMemory<byte> _rest;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_rest.IsEmpty && await input.MoveNext(cancellationToken))
        {
            _rest = input.Current.Data.Memory;
        }

        var count = Math.Min(buffer.Length, _rest.Length);
        _rest[..count].CopyTo(buffer);
        _rest = _rest[count..];
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        await output.WriteAsync(new BytesMessage { Data = ByteString.CopyFrom(buffer.Span) }, cancellationToken);
}

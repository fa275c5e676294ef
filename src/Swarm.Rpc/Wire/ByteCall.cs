using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Swarm.Model;
using Swarm.Rpc.Consensus;

namespace Swarm.Rpc.Wire;

/// <summary>
/// A call with a stream of bytes in each direction. The caller's first message is the request, and its last is empty. The node's
/// first message is empty, and shows that it responds.
/// </summary>
internal static class ByteCall
{
    /// <summary>Messages stay below the size of the large object heap.</summary>
    private const int ChunkSize = 64 << 10;

    private static readonly OpaqueBytes Empty = new(ReadOnlyMemory<byte>.Empty);

    /// <summary>Returns a buffer between a thread that reads or writes files and the connection.</summary>
    internal static Pipe NewPipe() =>
        new(
            new PipeOptions(
                pauseWriterThreshold: 2 << 20,
                resumeWriterThreshold: 1 << 20,
                minimumSegmentSize: ChunkSize,
                useSynchronizationContext: false
            )
        );

    /// <summary>The caller's side. A failure of <paramref name="input"/> or <paramref name="output"/> ends the call.</summary>
    internal static async Task InvokeAsync<T>(
        Func<IAsyncEnumerable<OpaqueBytes>, CancellationToken, IAsyncEnumerable<OpaqueBytes>> call,
        T request,
        Stream input,
        Stream output,
        CancellationToken cancellation
    )
    {
        var reading = Task.FromResult(0);
        try
        {
            await foreach (var message in call(RequestsAsync(CancellationToken.None), cancellation))
            {
                if (!message.Bytes.IsEmpty)
                {
                    await output.WriteAsync(message.Bytes, cancellation);
                }
            }
        }
        catch (RpcFault) when (reading.IsFaulted)
        {
            // The node only knows that the input was cut off. This throws the reason.
            await reading;
        }

        async IAsyncEnumerable<OpaqueBytes> RequestsAsync([EnumeratorCancellation] CancellationToken sending)
        {
            yield return new OpaqueBytes(Codec.Serialize(request));
            var buffer = new byte[ChunkSize];
            for (var length = -1; length != 0; )
            {
                await Task.WhenAny(reading = ReadAsync(buffer, sending));
                if (!reading.IsCompletedSuccessfully)
                {
                    yield break;
                }

                length = await reading;
                yield return new OpaqueBytes(buffer.AsMemory(0, length));
            }
        }

        async Task<int> ReadAsync(byte[] buffer, CancellationToken sending) => await input.ReadAsync(buffer, sending);
    }

    /// <summary>The node's side. <paramref name="answer"/> gets the request, the input and the output, and may block on both.</summary>
    internal static async IAsyncEnumerable<OpaqueBytes> AnswerAsync<T>(
        IAsyncEnumerable<OpaqueBytes> messages,
        Func<T, Stream, Stream, CancellationToken, Task> answer,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await using var requests = messages.GetAsyncEnumerator(ended.Token);
        if (!await requests.MoveNextAsync())
        {
            throw new RpcFault(RpcStatus.InvalidArgument, "the call has no request");
        }

        var request = Codec.Deserialize<T>(requests.Current.Bytes);
        var (input, output) = (NewPipe(), NewPipe());
        var receiving = FillAsync(input.Writer, stream => ReceiveAsync(requests, stream, ended.Token));
        var answering = FillAsync(output.Writer, stream => answer(request, input.Reader.AsStream(), stream, ended.Token));
        try
        {
            yield return Empty;
            for (var isComplete = false; !isComplete; )
            {
                var read = await output.Reader.ReadAsync(ended.Token);
                foreach (var segment in read.Buffer)
                {
                    yield return new OpaqueBytes(segment);
                }

                output.Reader.AdvanceTo(read.Buffer.End);
                isComplete = read.IsCompleted;
            }
        }
        finally
        {
            await ended.CancelAsync();
            await output.Reader.CompleteAsync(new IOException("the caller has gone"));
            await Task.WhenAll(receiving, answering);
        }
    }

    /// <summary>Writes to a pipe and completes it. A failure is thrown to the pipe's reader.</summary>
    internal static async Task FillAsync(PipeWriter pipe, Func<Stream, Task> write)
    {
        try
        {
            await write(pipe.AsStream(leaveOpen: true));
            await pipe.CompleteAsync();
        }
        catch (Exception failure)
        {
            await pipe.CompleteAsync(failure);
        }
    }

    private static async Task ReceiveAsync(IAsyncEnumerator<OpaqueBytes> messages, Stream input, CancellationToken cancellation)
    {
        while (await messages.MoveNextAsync())
        {
            if (messages.Current.Bytes.IsEmpty)
            {
                return;
            }

            await input.WriteAsync(messages.Current.Bytes, cancellation);
        }

        throw new IOException("the caller's data was cut off");
    }
}

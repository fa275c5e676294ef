using System.Text;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Swarm.Rpc.Consensus;

namespace Swarm.Rpc.Links;

/// <summary>Handles one call of a link on behalf of its caller.</summary>
internal delegate Task<ReadOnlyMemory<byte>> LinkAnswer(ReadOnlyMemory<byte> request, CancellationToken cancellation);

/// <summary>
/// The server side of a link. Calls run concurrently, and each response is sent as soon as it is ready. Thread-safe.
/// </summary>
internal sealed partial class LinkServer
{
    private readonly Lock _lock = new();
    private readonly Dictionary<long, CancellationTokenSource> _calls = [];
    private readonly IAsyncStreamReader<OpaqueBytes> _requests;
    private readonly IServerStreamWriter<OpaqueBytes> _answers;
    private readonly FrameSender _sender;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _linked;
    private TaskCompletionSource? _idleSource;

    /// <param name="linked">Cancelled together with the stream; cancelling it also ends the stream.</param>
    internal LinkServer(
        IAsyncStreamReader<OpaqueBytes> requests,
        IServerStreamWriter<OpaqueBytes> answers,
        CancellationTokenSource linked,
        ILogger logger
    )
    {
        (_requests, _answers, _logger, _linked) = (requests, answers, logger, linked);
        _sender = new FrameSender(answers.WriteAsync, _ => linked.CancelAsync());
    }

    /// <summary>Handles calls until the stream has ended and all of them have completed.</summary>
    /// <param name="authorize">
    /// Authorizes the caller and returns the handler. Called for every message, so that a link does not outlive its
    /// caller's permissions.
    /// </param>
    /// <exception cref="RpcFault">The caller is not or no longer authorized, or violated the protocol.</exception>
    internal async Task RunAsync(Func<LinkAnswer> authorize)
    {
        authorize();
        await _answers.WriteAsync(new OpaqueBytes(default), _linked.Token);
        try
        {
            while (await _requests.MoveNext(_linked.Token))
            {
                var answer = authorize();
                foreach (var frame in LinkFrame.Read(_requests.Current.Bytes))
                {
                    Take(frame, answer);
                }
            }
        }
        catch (InvalidDataException damaged)
        {
            throw new RpcFault(RpcStatus.InvalidArgument, damaged.Message);
        }
        finally
        {
            await _linked.CancelAsync();
            await IdleAsync();
            await _sender.EndAsync();
        }
    }

    private void Take(LinkFrame frame, LinkAnswer answer)
    {
        switch (frame.Kind)
        {
            case LinkFrameKind.Call:
                if (Begin(frame.Number) is not { } call)
                {
                    _sender.TryAdd(Refusal(frame.Number, $"too many concurrent calls ({RpcLimits.MaxCallsPerLink})"));
                    break;
                }

                ThreadPool.UnsafeQueueUserWorkItem(
                    static work => _ = work.Calls.AnswerAsync(work.Frame, work.Call, work.Answer),
                    (Calls: this, Frame: frame, Call: call, Answer: answer),
                    preferLocal: false
                );
                break;
            case LinkFrameKind.Cancel:
                Cancel(frame.Number);
                break;
            default:
                // A frame of a newer version.
                break;
        }
    }

    /// <summary>
    /// Registers a call. Returns <c>null</c> if there are too many. Some of them may have been abandoned by the caller.
    /// </summary>
    private CancellationTokenSource? Begin(long number)
    {
        lock (_lock)
        {
            if (_calls.Count >= RpcLimits.MaxCallsPerLink)
            {
                return null;
            }

            var call = CancellationTokenSource.CreateLinkedTokenSource(_linked.Token);
            if (!_calls.TryAdd(number, call))
            {
                call.Dispose();
                throw new RpcFault(RpcStatus.InvalidArgument, "duplicate call number on a link");
            }

            return call;
        }
    }

    private void Cancel(long number)
    {
        // A call leaves the table before it is disposed. Its callbacks run elsewhere, because the stream must continue to be read.
        lock (_lock)
        {
            _ = _calls.GetValueOrDefault(number)?.CancelAsync();
        }
    }

    private async Task AnswerAsync(LinkFrame request, CancellationTokenSource call, LinkAnswer answer)
    {
        LinkFrame frame;
        try
        {
            frame = new LinkFrame(LinkFrameKind.Answer, request.Number, await answer(request.Body, call.Token));
        }
        catch (Exception failure)
        {
            if (failure is not (RpcFault or OperationCanceledException))
            {
                LogFailed(failure);
            }

            frame = Refusal(request.Number, failure.Message);
        }

        // Queue the response before removing the call, so that there are never more queued responses than allowed
        // calls.
        _sender.TryAdd(frame);
        lock (_lock)
        {
            _calls.Remove(request.Number);
            if (_calls.Count == 0)
            {
                _idleSource?.TrySetResult();
            }
        }

        call.Dispose();
    }

    private static LinkFrame Refusal(long number, string reason) => new(LinkFrameKind.Refusal, number, Encoding.UTF8.GetBytes(reason));

    private Task IdleAsync()
    {
        lock (_lock)
        {
            return _calls.Count == 0
                ? Task.CompletedTask
                : (_idleSource ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }
}

using System.Text;
using System.Threading.Channels;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Logs;

/// <summary>
/// Fetches the log of one task from its node, a few batches ahead of the reader. When following, it reconnects to nodes
/// that were unavailable.
/// </summary>
internal sealed class LogPump(SwarmTask task, TaskLogOptions options, IObjectStore store, INodeWorkClient client, TimeProvider time)
{
    /// <summary>Maximum number of batches read ahead. Further ones wait on the node.</summary>
    private const int MaxAhead = 2;

    /// <summary>Delay before the node is contacted again.</summary>
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    private readonly Channel<LogBatch> _batches = Channel.CreateBounded<LogBatch>(
        new BoundedChannelOptions(MaxAhead) { SingleReader = true, SingleWriter = true }
    );
    private readonly LogCursor _cursor = new();
    private ReadOnlyMemory<byte> _rest;
    private bool _isCaughtUp;

    internal SwarmTask Task => task;

    /// <summary>The line to which <see cref="NextAsync"/> has advanced.</summary>
    internal WorkLogLine Current { get; private set; }

    /// <summary>Why the log or its end is missing, or <c>null</c> if it is complete.</summary>
    internal string? Failure { get; private set; }

    /// <inheritdoc cref="TaskLogLine.Attributes"/>
    internal string Attributes { get; private set; } = "";

    internal ChannelReader<LogBatch> Later => _batches.Reader;

    /// <summary>
    /// Advances to the next of the lines that existed when reading began. Returns false after the last one.
    /// </summary>
    internal async ValueTask<bool> NextAsync(CancellationToken cancellation)
    {
        while (!TryNext())
        {
            if (_isCaughtUp || !await _batches.Reader.WaitToReadAsync(cancellation))
            {
                return false;
            }

            if (_batches.Reader.TryRead(out var batch))
            {
                (_rest, _isCaughtUp) = (batch.Lines, batch.IsCaughtUp);
            }
        }

        return true;
    }

    /// <summary>Runs until the log ends or the operation is cancelled.</summary>
    internal async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            var request = new TaskLogRequest
            {
                TaskId = task.Id,
                Stdout = options.Stdout,
                Stderr = options.Stderr,
                Follow = options.Follow,
                Since = options.Since,
                Until = options.Until,
                Tail = options.Tail,
            };
            var isReported = false;
            while (true)
            {
                var failure = await StreamAsync(request, cancellation);
                if (!options.Follow || IsOver(failure))
                {
                    Failure = IsRemoved(failure) ? null : failure?.Message;
                    return;
                }

                // An empty batch lets the reader continue with the logs of other tasks. The first failure is also shown
                // to the user.
                var isNewFailure = failure is { Status: RpcStatus.Unavailable } && !isReported;
                await _batches.Writer.WriteAsync(isNewFailure ? Notice(failure!) : new LogBatch { IsCaughtUp = true }, cancellation);
                isReported |= isNewFailure;
                await System.Threading.Tasks.Task.Delay(Retry, time, cancellation);
                request = _cursor.Resume(request);
            }
        }
        finally
        {
            _batches.Writer.TryComplete();
        }
    }

    private bool TryNext()
    {
        if (!LogLines.TryRead(ref _rest, out var line))
        {
            return false;
        }

        Current = line;
        return true;
    }

    /// <returns>The error that interrupted the stream, or <c>null</c> if it ended normally.</returns>
    private async Task<RpcFault?> StreamAsync(TaskLogRequest request, CancellationToken cancellation)
    {
        try
        {
            var address = AddressOf(store.View.Nodes.Find(task.NodeId));
            await foreach (var batch in client.LogsAsync(address, task.NodeId, request, cancellation))
            {
                Attributes = batch.Attributes ?? Attributes;
                await _batches.Writer.WriteAsync(options.Follow ? _cursor.Advance(batch) : batch, cancellation);
            }

            return null;
        }
        catch (RpcFault fault)
        {
            return fault;
        }
    }

    /// <summary>
    /// Returns whether reconnecting is pointless. While a task is starting, its container may not exist yet, or its log
    /// may end at once because the container is not running.
    /// </summary>
    private bool IsOver(RpcFault? failure) =>
        store.View.Tasks.Find(task.Id) is not { } current
        || current.Status.State.IsTerminal()
        || (failure is null && options.Until <= time.GetUtcNow())
        || !(
            failure is null or { Status: RpcStatus.Unavailable }
            || (failure.Status == RpcStatus.NotFound && current.Status.State < TaskState.Running)
        );

    /// <summary>
    /// Returns whether the container of an ended task is gone, as after a prune or the removal of its node. Its log went with it,
    /// so nothing is missing.
    /// </summary>
    private bool IsRemoved(RpcFault? failure) =>
        failure is { Status: RpcStatus.NotFound } && (store.View.Tasks.Find(task.Id)?.Status.State.IsTerminal() ?? true);

    private string AddressOf(Node? node) =>
        node switch
        {
            null => throw new RpcFault(RpcStatus.NotFound, $"node {task.NodeId} is no longer part of the swarm"),
            { Status.State: NodeState.Down } => throw new RpcFault(
                RpcStatus.Unavailable,
                $"node {node.Description.Hostname} is not available"
            ),
            _ => TaskExecs.AddressOf(node),
        };

    private LogBatch Notice(RpcFault failure)
    {
        var output = new System.Buffers.ArrayBufferWriter<byte>();
        LogLines.Write(
            output,
            isStderr: true,
            time.GetUtcNow(),
            default,
            Encoding.UTF8.GetBytes($"warning: {failure.Message}: lines may be missing or late\n")
        );
        return new LogBatch { Lines = output.WrittenSpan.ToArray(), IsCaughtUp = true };
    }
}

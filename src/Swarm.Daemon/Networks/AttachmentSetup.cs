using Swarm.Rpc;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Networks;

/// <summary>
/// Waits until this node has set up a new attachment. A session that begins during the request cannot report it yet, so the leader
/// deletes it. The request is therefore repeated: the leader answers with the same attachment, or with its replacement.
/// </summary>
internal sealed class AttachmentSetup(
    Func<CancellationToken, Task<AttachNetworkResponse>> request,
    Func<AttachNetworkResponse, CancellationToken, Task> waitUntilReady,
    TimeProvider time
)
{
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(1);

    /// <summary>Returns the attachment that is ready. Only the cancellation limits the wait.</summary>
    public async Task<AttachNetworkResponse> WaitAsync(AttachNetworkResponse attached, CancellationToken cancellation)
    {
        while (true)
        {
            using var round = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var ready = waitUntilReady(attached, round.Token);
            var replaced = WaitForReplacementAsync(attached.TaskId, round.Token);
            var first = await Task.WhenAny(ready, replaced);
            await round.CancelAsync();
            await Task.WhenAll(ready, replaced).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await first;
            if (!replaced.IsCompletedSuccessfully)
            {
                return attached;
            }

            attached = await replaced;
        }
    }

    private async Task<AttachNetworkResponse> WaitForReplacementAsync(string taskId, CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(RepeatInterval, time, cancellation);
            try
            {
                var current = await request(cancellation);
                if (current.TaskId != taskId)
                {
                    return current;
                }
            }
            catch (RpcFault fault) when (fault.Status is not (RpcStatus.NotFound or RpcStatus.InvalidArgument))
            {
                // No leader answers. The attachment may still become ready, and the next round asks again.
            }
        }
    }
}

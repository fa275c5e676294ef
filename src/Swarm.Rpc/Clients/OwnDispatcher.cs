using System.Runtime.CompilerServices;
using Swarm.Rpc.Dispatch;

namespace Swarm.Rpc.Clients;

/// <summary>
/// Calls the dispatcher of this node within the process. A connection to itself would be most of an idle manager's work, because its
/// heartbeats and pings never stop. A session fails in the same ways as one with another manager.
/// </summary>
/// <param name="timeout">The time limit for the first message of a session.</param>
internal sealed class OwnDispatcher(OwnManager own, TimeSpan timeout, TimeProvider time) : IDispatcherClient
{
    public async IAsyncEnumerable<SessionMessage> SessionAsync(
        SessionRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        using var opening = new CancellationTokenSource(timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, opening.Token);
        await using var messages = Dispatcher()
            .SessionAsync(own.Credentials.Identity, request, linked.Token)
            .GetAsyncEnumerator(linked.Token);
        while (await MoveNextAsync(messages, cancellation))
        {
            opening.CancelAfter(Timeout.InfiniteTimeSpan);

            // A late first message must fail this attempt, so that the next one gets a longer time limit.
            if (opening.IsCancellationRequested)
            {
                throw Interrupted();
            }

            yield return messages.Current;
        }
    }

    public Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellation) =>
        Dispatcher().HeartbeatAsync(own.Credentials.Identity, request, cancellation);

    public Task UpdateTaskStatusAsync(UpdateTaskStatusRequest request, CancellationToken cancellation) =>
        Dispatcher().UpdateTaskStatusAsync(own.Credentials.Identity, request, cancellation);

    public Task AcknowledgeNetworksAsync(AcknowledgeNetworksRequest request, CancellationToken cancellation) =>
        Dispatcher().AcknowledgeNetworksAsync(own.Credentials.Identity, request, cancellation);

    /// <summary>The time limit or the end of the leadership interrupts a session, and the agent then asks the other managers.</summary>
    private static async Task<bool> MoveNextAsync(IAsyncEnumerator<SessionMessage> messages, CancellationToken cancellation)
    {
        try
        {
            return await messages.MoveNextAsync();
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw Interrupted();
        }
    }

    private IDispatcher Dispatcher()
    {
        // The failure of its session is how a node learns that its clock has jumped past the expiry of its certificate.
        if (own.Credentials.Current.NotAfter <= time.GetUtcNow())
        {
            throw new RpcFault(RpcStatus.Unauthenticated, "the certificate of this node has expired");
        }

        return own.Dispatcher() ?? throw RpcFault.NoManager();
    }

    private static RpcFault Interrupted() => new(RpcStatus.Unavailable, "this node's own manager is slow, or no longer leads");
}

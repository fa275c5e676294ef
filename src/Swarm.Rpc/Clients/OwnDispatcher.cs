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
    /// <summary>The failure of its session is how a node learns that its clock has jumped past the end of its certificate.</summary>
    private IDispatcher Current =>
        own.Credentials.Current.NotAfter <= time.GetUtcNow()
            ? throw new RpcFault(RpcStatus.Unauthenticated, "the certificate of this node has expired")
            : own.Dispatcher() ?? throw RpcFault.NoManager();

    public async IAsyncEnumerable<SessionMessage> SessionAsync(
        SessionRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        using var opening = new CancellationTokenSource(timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, opening.Token);
        await using var messages = Current.SessionAsync(own.Credentials.Identity, request, linked.Token).GetAsyncEnumerator(linked.Token);
        while (await MoveNextAsync(messages, cancellation))
        {
            // After a message that came too late, the session would end at once, and no round would get a longer limit.
            opening.CancelAfter(Timeout.InfiniteTimeSpan);
            yield return opening.IsCancellationRequested ? throw Interrupted() : messages.Current;
        }
    }

    public Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellation) =>
        Current.HeartbeatAsync(own.Credentials.Identity, request, cancellation);

    public Task UpdateTaskStatusAsync(UpdateTaskStatusRequest request, CancellationToken cancellation) =>
        Current.UpdateTaskStatusAsync(own.Credentials.Identity, request, cancellation);

    public Task AcknowledgeNetworksAsync(AcknowledgeNetworksRequest request, CancellationToken cancellation) =>
        Current.AcknowledgeNetworksAsync(own.Credentials.Identity, request, cancellation);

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

    private static RpcFault Interrupted() => new(RpcStatus.Unavailable, "this node's own manager is slow, or no longer leads");
}

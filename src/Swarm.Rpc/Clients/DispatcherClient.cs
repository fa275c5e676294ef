using System.Runtime.CompilerServices;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Wire;

namespace Swarm.Rpc.Clients;

/// <summary>
/// Connects the agent to the leader. Opening a session finds the leader, and the session receives the list of managers.
/// Heartbeats and statuses are only sent to the manager of the session. If it fails, they fail too, so that only the
/// session decides when to register again.
/// </summary>
/// <param name="random">Accessed under a lock.</param>
public sealed class DispatcherClient(RpcChannels channels, PeerAddressBook managers, Random random, TimeProvider time) : IDispatcherClient
{
    /// <summary>
    /// Time limit for opening a session in the first round, doubled in each further round. A leader that was
    /// disconnected does not respond, and this node must reach its successor before being considered down.
    /// </summary>
    internal static readonly TimeSpan FirstTimeout = TimeSpan.FromMilliseconds(700);

    private readonly ManagerCalls _calls = new(managers, random, time);
    private readonly ManagerCalls _sessions = new(managers, random, time, includeUnconfirmed: true);
    private volatile IDispatcherClient? _session;

    /// <summary>Whether the connections to the managers are still those from the time of the last session.</summary>
    private volatile bool _hasOldConnections;

    /// <summary>Is called before each request for a session. After a failure, none is sent.</summary>
    public Func<CancellationToken, Task> BeforeAsking { get; init; } = static _ => Task.CompletedTask;

    /// <summary>Gets the first message of a session before this node follows its sender. A failure ends the session.</summary>
    public Func<SessionMessage, CancellationToken, Task> BeforeFollowing { get; init; } = static (_, _) => Task.CompletedTask;

    /// <summary>Describes this node, which is asked without a connection.</summary>
    public Func<OwnManager?> Own { get; init; } = static () => null;

    /// <exception cref="RpcFault">
    /// No manager accepted the session (<see cref="RpcStatus.Unavailable"/>), or it was rejected or interrupted.
    /// </exception>
    public async IAsyncEnumerable<SessionMessage> SessionAsync(
        SessionRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var (leader, messages) = await FindLeaderAsync(request, cancellation);
        (_session, _hasOldConnections) = (leader, true);
        try
        {
            do
            {
                managers.Apply(messages.Current);
                yield return messages.Current;
            } while (await messages.MoveNextAsync());
        }
        finally
        {
            Interlocked.CompareExchange(ref _session, null, leader);
            await messages.DisposeAsync();
        }
    }

    public Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellation) =>
        Leader().HeartbeatAsync(request, cancellation);

    public Task UpdateTaskStatusAsync(UpdateTaskStatusRequest request, CancellationToken cancellation) =>
        Leader().UpdateTaskStatusAsync(request, cancellation);

    public Task AcknowledgeNetworksAsync(AcknowledgeNetworksRequest request, CancellationToken cancellation) =>
        Leader().AcknowledgeNetworksAsync(request, cancellation);

    /// <inheritdoc cref="IDispatcher.FindNetworkAsync"/>
    public Task<FindNetworkResponse> FindNetworkAsync(FindNetworkRequest request, CancellationToken cancellation) =>
        _calls.CallAsync(
            (address, token) => channels.CallAsync(address, RpcMethods.FindNetwork, request, RpcLimits.CallTimeout, token),
            cancellation
        );

    /// <inheritdoc cref="IDispatcher.AttachNetworkAsync"/>
    public Task<AttachNetworkResponse> AttachNetworkAsync(AttachNetworkRequest request, CancellationToken cancellation) =>
        _calls.CallAsync(
            (address, token) => channels.CallAsync(address, RpcMethods.AttachNetwork, request, RpcLimits.CommitTimeout, token),
            cancellation
        );

    /// <inheritdoc cref="IDispatcher.DetachNetworkAsync"/>
    public Task DetachNetworkAsync(DetachNetworkRequest request, CancellationToken cancellation) =>
        _calls.CallAsync(
            (address, token) => channels.CallAsync(address, RpcMethods.DetachNetwork, request, RpcLimits.CommitTimeout, token),
            cancellation
        );

    private async Task<(IDispatcherClient Leader, IAsyncEnumerator<SessionMessage> Messages)> FindLeaderAsync(
        SessionRequest request,
        CancellationToken cancellation
    )
    {
        await BeforeAsking(cancellation);
        request = request with { Recoveries = managers.Recoveries, RemovedNodes = managers.RemovedNodes };
        try
        {
            return await _sessions.CallAsync((candidate, round, token) => OpenAsync(candidate, round, request, token), cancellation);
        }
        catch (RpcFault fault) when (fault.IsCallerRemoved)
        {
            managers.RecordOwnRemoval(true);
            throw;
        }
    }

    private async Task<(IDispatcherClient Leader, IAsyncEnumerator<SessionMessage> Messages)> OpenAsync(
        string address,
        int round,
        SessionRequest request,
        CancellationToken cancellation
    )
    {
        var doubled = FirstTimeout * (1 << (round - 1));
        var manager = ManagerAt(address, doubled < RpcLimits.CallTimeout ? doubled : RpcLimits.CallTimeout);
        var messages = manager.SessionAsync(request, cancellation).GetAsyncEnumerator(cancellation);
        try
        {
            if (!await messages.MoveNextAsync())
            {
                throw new RpcFault(RpcStatus.Unavailable, $"{address} closed the session before it started");
            }

            await BeforeFollowing(messages.Current, cancellation);
            if (!managers.TryFollow(messages.Current.Recoveries ?? 0, messages.Current.Managers))
            {
                throw new RpcFault(RpcStatus.Unavailable, $"{address} leads the swarm in its state before a recovery");
            }

            return (manager, messages);
        }
        catch (Exception error)
        {
            await messages.DisposeAsync();

            // TCP doubles its pause after each lost packet (RFC 6298, section 5.5). So connections stay silent for up to as long again
            // as a partition has lasted, and the node's tasks would be given up before a session gets through.
            if (_hasOldConnections && error is RpcFault { Status: RpcStatus.Unavailable })
            {
                _hasOldConnections = false;
                channels.ReconnectToManagers();
            }

            throw;
        }
    }

    private IDispatcherClient ManagerAt(string address, TimeSpan timeout) =>
        Own() is { } own && own.Address == address
            ? new OwnDispatcher(own, timeout, time)
            : new RemoteDispatcher(channels, address, timeout);

    private IDispatcherClient Leader() =>
        _session ?? throw new RpcFault(RpcStatus.SessionInvalid, "this node has no session with a manager");
}

using Microsoft.Extensions.Logging;
using Swarm.Manager.Loops;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>
/// The manager's endpoint for agents. It serves requests only while this node is the leader and its loops are running.
/// </summary>
/// <param name="addressOf">
/// Returns the host:port of a manager if it is known more recently than in the store, otherwise <c>null</c>.
/// </param>
public sealed class Dispatcher(
    IObjectStore store,
    TimeProvider time,
    Random random,
    ILoggerFactory loggers,
    Func<string, string?>? addressOf = null
) : IDispatcher
{
    /// <summary>Delay before a failed dispatcher restarts.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private volatile DispatcherTerm? _term;

    /// <inheritdoc/>
    public IAsyncEnumerable<SessionMessage> SessionAsync(NodeIdentity caller, SessionRequest request, CancellationToken cancellation) =>
        Term().SessionAsync(caller, request, cancellation);

    /// <inheritdoc/>
    public Task<HeartbeatResponse> HeartbeatAsync(NodeIdentity caller, HeartbeatRequest request, CancellationToken cancellation) =>
        Term().HeartbeatAsync(caller, request, cancellation);

    /// <inheritdoc/>
    public Task UpdateTaskStatusAsync(NodeIdentity caller, UpdateTaskStatusRequest request, CancellationToken cancellation) =>
        Term().UpdateTaskStatusAsync(caller, request, cancellation);

    /// <inheritdoc/>
    public Task AcknowledgeNetworksAsync(NodeIdentity caller, AcknowledgeNetworksRequest request, CancellationToken cancellation)
    {
        Term().AcknowledgeNetworks(caller, request);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task<FindNetworkResponse> FindNetworkAsync(NodeIdentity caller, FindNetworkRequest request, CancellationToken cancellation) =>
        Term().FindNetworkAsync(request, cancellation);

    /// <inheritdoc/>
    public Task<AttachNetworkResponse> AttachNetworkAsync(
        NodeIdentity caller,
        AttachNetworkRequest request,
        CancellationToken cancellation
    ) => Term().AttachNetworkAsync(caller, request, cancellation);

    /// <inheritdoc/>
    public Task DetachNetworkAsync(NodeIdentity caller, DetachNetworkRequest request, CancellationToken cancellation) =>
        Term().DetachNetworkAsync(caller, request, cancellation);

    /// <inheritdoc cref="VolumeQuestions.AskAsync"/>
    internal Task<CopyList?> ListVolumesAsync(string nodeId, CancellationToken cancellation) =>
        _term?.ListVolumesAsync(nodeId, cancellation) ?? Task.FromResult<CopyList?>(null);

    /// <summary>Serves requests for one term of leadership.</summary>
    internal Task LeadAsync(LoopSupervisor supervisor, bool isColdStart, CancellationToken cancellation) =>
        supervisor.RunAsync(new("dispatcher", token => ServeAsync(supervisor, isColdStart, token)), Pause, cancellation);

    private async Task ServeAsync(LoopSupervisor supervisor, bool isColdStart, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var term = new DispatcherTerm(store, time, random, loggers, supervisor, isColdStart, stop.Token);
        _term = term;
        try
        {
            await term.RunAsync(stop);
        }
        finally
        {
            _term = null;
            term.End();
        }
    }

    private DispatcherTerm Term() =>
        _term
        ?? throw new RpcFault(
            RpcStatus.NotLeader,
            "this node does not lead the swarm",
            store.Leadership.LeaderId is { } leader ? addressOf?.Invoke(leader) ?? store.View.Nodes.Find(leader)?.Manager?.Address : null
        );
}

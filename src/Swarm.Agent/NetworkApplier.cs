using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent;

/// <summary>
/// Applies the networks that the managers assign to this node, and tracks which ones are ready. A single loop applies
/// the latest state; updates that arrive meanwhile are combined. After a restart, the existing networks are valid until
/// a manager sends others.
/// </summary>
/// <param name="nodeId">This node's id.</param>
internal sealed partial class NetworkApplier(string nodeId, INodeNetworks networks, TimeProvider time, ILogger logger)
{
    /// <summary>
    /// Maximum number of attempts to remove the networks when the node leaves its cluster. The next start of the daemon
    /// removes the rest.
    /// </summary>
    private const int MaxRemovals = 5;

    private readonly Lock _lock = new();
    private readonly WakeUp _wantedChanged = new();
    private readonly WakeUp _appliedChanged = new();
    private readonly ILogger _logger = logger;
    private ImmutableDictionary<string, NetworkTable> _wanted = networks.Tables;
    private DeadEndpoints _dead = DeadEndpoints.None;
    private Latch _next = new();

    /// <summary>Why the last attempt failed, or <c>null</c> if it succeeded.</summary>
    private Exception? _fault;

    /// <summary>
    /// Store indexes of <see cref="_wanted"/>, of the applied networks, and of the last update in this session; 0 if
    /// there is none.
    /// </summary>
    private long _index;
    private long _applied;
    private long _received;
    private bool _leaving;
    private bool _left;
    private int _failedRemovals;

    /// <summary>Raised after each attempt to apply the networks.</summary>
    internal event Action? Applied;

    /// <summary>Prepares for a new session. Nothing is acknowledged until its manager has sent networks.</summary>
    internal void BeginSession()
    {
        lock (_lock)
        {
            _received = 0;
        }
    }

    internal void Take(Assignments assignments)
    {
        // A manager waits only for the acknowledgement of tables, so a message about tasks alone needs none.
        if (assignments is { NetworksIndex: 0 } or { Complete: false, Networks.IsEmpty: true, RemovedNetworks.IsEmpty: true })
        {
            return;
        }

        lock (_lock)
        {
            if (_leaving)
            {
                return;
            }

            var named = assignments.Networks.Select(change => change.NetworkId).ToHashSet(StringComparer.Ordinal);
            _wanted = assignments.Networks.Aggregate(
                _wanted.RemoveRange(assignments.Complete ? _wanted.Keys.Where(id => !named.Contains(id)) : assignments.RemovedNetworks),
                (tables, change) => tables.SetItem(change.NetworkId, change.ApplyTo(tables.GetValueOrDefault(change.NetworkId)))
            );
            _index = _received = assignments.NetworksIndex;
        }

        _wantedChanged.Set();
    }

    /// <summary>Stops or resumes sending requests to a task of this node, whatever the leader has said.</summary>
    internal void AvoidTask(string taskId, bool isDead)
    {
        bool matters;
        lock (_lock)
        {
            _dead = _dead with { Tasks = isDead ? _dead.Tasks.Add(taskId) : _dead.Tasks.Remove(taskId) };
            matters = IsListed(_wanted, taskId);
        }

        if (matters)
        {
            _wantedChanged.Set();
        }
    }

    /// <summary>Completes when the leader has taken a task out of service, and this node has applied that.</summary>
    internal Task WaitForWithdrawalAsync(string taskId, CancellationToken cancellation) =>
        WaitUntilAsync(() => !IsListed(networks.Tables, taskId), cancellation);

    internal Task WaitForSilentTaskAsync(CancellationToken cancellation) =>
        WaitUntilAsync(() => networks.Tables.Values.Any(table => table.Endpoints.Values.Any(one => one.IsSilent)), cancellation);

    /// <summary>Replaces the nodes whose tasks get no requests from this one.</summary>
    internal void AvoidNodes(ImmutableHashSet<string> nodeIds) => Change(dead => dead with { Nodes = nodeIds });

    /// <summary>Replaces the nodes whose tasks are gone for this one.</summary>
    internal void SetUnreachable(ImmutableHashSet<NetworkMember> members) => Change(dead => dead with { Unreachable = members });

    /// <summary>Applies the assigned networks until cancelled.</summary>
    internal async Task RunAsync(ConditionBoard conditions, CancellationToken daemonStopping)
    {
        var wait = TaskWorkerContext.FirstRetry;

        // A retry is only a wake-up, so that changes of other networks need not wait for it.
        using var retry = time.CreateTimer(_ => _wantedChanged.Set(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        if (networks.Failed.Keys.Any(networks.Tables.ContainsKey))
        {
            _wantedChanged.Set(); // its containers must not wait for a manager
        }

        try
        {
            while (true)
            {
                await _wantedChanged.WaitAndResetAsync(daemonStopping);
                if (await ApplyAsync(conditions, daemonStopping))
                {
                    wait = TaskWorkerContext.FirstRetry;
                    continue;
                }

                retry.Change(wait, Timeout.InfiniteTimeSpan);
                wait = Backoff.Next(wait, TaskWorkerContext.MaxRetry);
            }
        }
        catch (OperationCanceledException) when (daemonStopping.IsCancellationRequested)
        {
            // Keep the networks as they are, like the containers that use them.
        }
    }

    /// <summary>Completes when the network is ready and contains the task's endpoint.</summary>
    /// <param name="progress">Receives what the caller is waiting for, and the error that delays it, if any.</param>
    /// <exception cref="TaskRejectedException">This node can never create the network.</exception>
    internal Task WaitForNetworkAsync(string networkId, string taskId, Action<string, string> progress, CancellationToken cancellation) =>
        WaitForNetworkAsync(networkId, table => table.Endpoints.ContainsKey(taskId), progress, cancellation);

    /// <summary>Completes when the network is ready and its table satisfies the condition.</summary>
    /// <inheritdoc cref="WaitForNetworkAsync(string, string, Action{string, string}, CancellationToken)"/>
    internal async Task WaitForNetworkAsync(
        string networkId,
        Func<NetworkTable, bool> isReady,
        Action<string, string> progress,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            Latch next;
            string name;
            string? error;
            lock (_lock)
            {
                if (networks.Tables.TryGetValue(networkId, out var table) && isReady(table) && !networks.Failed.ContainsKey(networkId))
                {
                    return;
                }

                if (networks.Unsupported.TryGetValue(networkId, out var reason))
                {
                    throw new TaskRejectedException(reason);
                }

                name = _wanted.GetValueOrDefault(networkId)?.Network.Annotations.Name ?? networkId;
                error = _fault is NetworksIncompleteException some ? some.Reasons.GetValueOrDefault(networkId) : _fault?.Message;
                next = _next;
            }

            var text = $"waiting for network {name}{(error is null ? "" : ": ")}{error}";
            progress(text, error is null ? "" : text);
            await next.WaitAsync(cancellation);
        }
    }

    /// <summary>Acknowledges applied networks to the session's manager until cancelled or a call fails.</summary>
    internal async Task AcknowledgeAsync(IDispatcherClient client, string sessionId, INodeProxy? proxy, CancellationToken session)
    {
        long acknowledged = 0;
        while (true)
        {
            long index;
            lock (_lock)
            {
                index = _received > 0 ? _applied : 0;
            }

            if (index > acknowledged)
            {
                await (proxy?.DrainAsync(session) ?? Task.CompletedTask);
                var request = new AcknowledgeNetworksRequest
                {
                    SessionId = sessionId,
                    Index = index,
                    BusyTasks = proxy?.BusyTasks ?? [],
                };
                await client.AcknowledgeNetworksAsync(request, session);
                acknowledged = index;
                continue;
            }

            await _appliedChanged.WaitAndResetAsync(session);
        }
    }

    /// <summary>
    /// Removes all networks because the node leaves its cluster. Completes when none are left, including one that is
    /// being created, or after <see cref="MaxRemovals"/> attempts.
    /// </summary>
    internal async Task RemoveAllAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            _leaving = true;
            _wanted = _wanted.Clear();
        }

        _wantedChanged.Set();
        await WaitUntilAsync(() => _left, cancellation);
    }

    private static bool IsListed(ImmutableDictionary<string, NetworkTable> tables, string taskId) =>
        tables.Values.Any(table => table.Endpoints.GetValueOrDefault(taskId) is { IsServing: true } or { IsAvoided: true });

    private void Change(Func<DeadEndpoints, DeadEndpoints> change)
    {
        bool matters;
        lock (_lock)
        {
            // The tables of an earlier daemon may still avoid other nodes.
            var next = change(_dead);
            var hasChanged = !_dead.Nodes.SetEquals(next.Nodes) || !_dead.Unreachable.SetEquals(next.Unreachable);
            matters = hasChanged || networks.Tables.Values.Any(table => !ReferenceEquals(_dead.ApplyTo(table), table));
            _dead = next;
        }

        if (matters)
        {
            _wantedChanged.Set();
        }
    }

    /// <param name="holds">Is called under the lock, at once and after each attempt to apply the networks.</param>
    private async Task WaitUntilAsync(Func<bool> holds, CancellationToken cancellation)
    {
        while (true)
        {
            Latch next;
            lock (_lock)
            {
                if (holds())
                {
                    return;
                }

                next = _next;
            }

            await next.WaitAsync(cancellation);
        }
    }

    private async Task<bool> ApplyAsync(ConditionBoard conditions, CancellationToken daemonStopping)
    {
        ImmutableDictionary<string, NetworkTable> wanted;
        long index;
        bool leaving;
        lock (_lock)
        {
            (wanted, index, leaving) = (_wanted.ToImmutableDictionary(one => one.Key, one => _dead.ApplyTo(one.Value)), _index, _leaving);
        }

        Exception? fault = null;
        try
        {
            await networks.ApplyAsync(nodeId, wanted, daemonStopping);
        }
        catch (Exception error)
        {
            daemonStopping.ThrowIfCancellationRequested();
            fault = error;
        }

        if (fault is not null && fault.Message != _fault?.Message)
        {
            LogNotApplied(fault);
        }

        // A network that failed alone has a condition of its own, and must not keep the managers waiting for the others.
        var isApplied = fault is null or NetworksIncompleteException;
        var message = $"cannot apply the cluster's networks: {fault?.Message}";
        conditions.Replace(
            "network",
            isApplied ? [] : [Condition.Failure("network", "", message, "remove the cause; the node keeps trying")]
        );
        Latch waiters;
        lock (_lock)
        {
            _applied = isApplied ? index : _applied;
            _left = leaving && (fault is null || ++_failedRemovals >= MaxRemovals);
            _fault = fault;
            (waiters, _next) = (_next, new Latch());
        }

        Applied?.Invoke();
        waiters.Open();
        _appliedChanged.Set();
        return fault is null;
    }
}

using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Volumes;

namespace Swarm.Agent;

/// <summary>
/// Runs a node's tasks: keeps a session with the leader, executes assignments and reports their progress. Without a
/// manager, it continues with the last known state. One instance exists per cluster membership; <see cref="RunAsync"/>
/// runs until the daemon stops, and leaves the containers running.
/// </summary>
/// <param name="nodeId">This node's id.</param>
/// <param name="address">Returns the host:port of this node's RPC server. Called at every registration.</param>
public sealed partial class NodeAgent(
    string nodeId,
    IDispatcherClient client,
    ITaskExecutor executor,
    INodeNetworks networks,
    IAgentJournal journal,
    Func<string> address,
    TimeProvider time,
    Random random,
    ILoggerFactory loggers
)
{
    /// <summary>Delays between attempts to open a session.</summary>
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxRetry = TimeSpan.FromSeconds(1);

    /// <summary>A shorter time without a session is an ordinary election.</summary>
    private static readonly TimeSpan NoticeableAbsence = TimeSpan.FromSeconds(5);

    /// <summary>Delay of a node that the managers have removed. It must usually leave and join again.</summary>
    private static readonly TimeSpan RemovedRetry = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The response to a heartbeat may take the heartbeat period plus this number of round trips, for example because a
    /// packet was lost.
    /// </summary>
    private const int HeartbeatRoundTrips = 4;

    private readonly ILogger<NodeAgent> _logger = loggers.CreateLogger<NodeAgent>();
    private readonly StatusReporter _reporter = new(journal);
    private readonly NetworkApplier _networks = new(nodeId, networks, time, loggers.CreateLogger<NetworkApplier>());
    private readonly TaskCompletionSource _registered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LeaderContact _contact = new(time);
    private volatile string _lastError = "no manager has accepted it yet";
    private volatile bool _isClone;
    private TaskTable? _tasks;
    private LeaseKeeper? _leases;
    private volatile TaskCompletionSource _restart = new();

    /// <summary>Reports the node's certificate to the managers; <c>null</c> if it is not reported.</summary>
    public AgentTls? Tls { get; init; }

    /// <summary>Adds what the agent does not know of the node's network. Called at every registration.</summary>
    public Func<SessionRequest, SessionRequest> Describe { get; init; } = request => request;

    /// <summary>The node's HTTP proxy; <c>null</c> if it has none.</summary>
    public INodeProxy? Proxy { get; init; }

    /// <summary>The node's conditions, which the agent reports with its heartbeats and adds its own to.</summary>
    public ConditionBoard Conditions { get; init; } = new(time);

    /// <inheritdoc cref="SessionRequest.Instance"/>
    public string Instance { get; init; } = "";

    /// <summary>Whether the node restarts and avoids its own dead containers. The executor must be able to start one again.</summary>
    public bool WorksAlone { get; init; }

    /// <summary>Lists the node's volumes for a leader that cannot dial it.</summary>
    public Func<CancellationToken, Task<CopyList>>? ListVolumes { get; init; }

    /// <summary>Returns the names for <see cref="Node.LocalVolumes"/>, as the same instance while they stay the same.</summary>
    public Func<ImmutableArray<string>?> LocalVolumes { get; init; } = () => null;

    /// <summary>Returns <see cref="HeartbeatRequest.Writes"/>, as the same instance while they stay the same.</summary>
    public Func<ImmutableArray<VolumeWrite>> VolumeWrites { get; init; } = () => [];

    /// <summary>Without it, the node confirms no lease, so its volumes never switch by themselves.</summary>
    public ITaskLeases? Leases { get; init; }

    public bool HasSession => _contact.AloneFor is null;

    /// <summary>Why the node has no session, or empty if it has one or has only just lost it.</summary>
    public string Disconnection =>
        _isClone || _contact.AloneFor > NoticeableAbsence ? $"this node is not connected to a leader: {_lastError}" : "";

    /// <summary>Raised for each message of a session, before its tasks start.</summary>
    public event Action<SessionMessage>? Received;

    /// <summary>Raised with the reason when the leader refuses this daemon, because another has its identity.</summary>
    public event Action<string>? RefusedAsClone;

    /// <summary>Completes when the managers have registered this node as ready for the first time.</summary>
    public Task Registered => _registered.Task;

    /// <summary>Raised by the session's loop. Handlers must be fast, because the loop waits for them.</summary>
    public event Action<ClusterUpdate>? ClusterUpdated;

    /// <summary>Raised when a session failed or could not be opened.</summary>
    public event Action? SessionFailed;

    /// <summary>Runs until cancelled. Returns when all workers have stopped.</summary>
    public async Task RunAsync(CancellationToken daemonStopping)
    {
        var conditions = Conditions.OpenSection();
        _leases = Leases is null ? null : new LeaseKeeper(Leases, conditions);
        var context = new TaskWorkerContext(
            executor,
            journal,
            _reporter,
            new SecretStore(),
            _networks,
            time,
            loggers.CreateLogger<TaskWorker>()
        )
        {
            Conditions = conditions,
            Leases = _leases,
            Contact = WorksAlone ? _contact : null,
        };
        var tasks = new TaskTable(context, loggers.CreateLogger<TaskTable>());
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(daemonStopping);
        _networks.Applied += () => Proxy?.FollowNetworks();
        var applying = _networks.RunAsync(context.Conditions, stopping.Token);
        try
        {
            await tasks.AdoptAsync(daemonStopping);
            _tasks = tasks;
            await KeepSessionAsync(tasks, daemonStopping);
        }
        catch (OperationCanceledException) when (daemonStopping.IsCancellationRequested) { }
        finally
        {
            _tasks = null;
            await tasks.DrainAsync();
            stopping.Cancel();
            await applying;
            context.Conditions.Close();
        }
    }

    /// <summary>
    /// Completes when the network is ready on this node and contains the endpoint. Valid only while
    /// <see cref="RunAsync"/> is running.
    /// </summary>
    public Task WaitForNetworkAsync(string networkId, string taskId, CancellationToken cancellation) =>
        _networks.WaitForNetworkAsync(networkId, taskId, (_, _) => { }, cancellation);

    /// <inheritdoc cref="WaitForNetworkAsync(string, string, CancellationToken)"/>
    /// <param name="isReady">Condition that the network's table must satisfy.</param>
    public Task WaitForNetworkAsync(string networkId, Func<NetworkTable, bool> isReady, CancellationToken cancellation) =>
        _networks.WaitForNetworkAsync(networkId, isReady, (_, _) => { }, cancellation);

    /// <inheritdoc cref="PeerWatch"/>
    public Task WatchPeersAsync(Func<CancellationToken, Task<ImmutableHashSet<string>>> findSilent, CancellationToken cancellation) =>
        new PeerWatch(_contact, _networks, findSilent, time).RunAsync(cancellation);

    /// <inheritdoc cref="SilentTaskWatch"/>
    public Task WatchSilentTasksAsync(
        Func<CancellationToken, Task<ImmutableHashSet<NetworkMember>>> findUnreachable,
        CancellationToken cancellation
    ) => new SilentTaskWatch(_networks, findUnreachable, time).RunAsync(cancellation);

    /// <summary>Ends the current session, so that the next one reports the complete state of this node.</summary>
    public void RestartSession() => _restart.TrySetResult();

    /// <summary>
    /// Stops and removes all tasks and networks of this node because it leaves the cluster. Valid only while
    /// <see cref="RunAsync"/> is running.
    /// </summary>
    public async Task RemoveAllAsync(CancellationToken cancellation)
    {
        await (_tasks ?? throw new InvalidOperationException("the agent is not running")).RemoveAllAsync(cancellation);
        await _networks.RemoveAllAsync(cancellation);
    }

    private async Task KeepSessionAsync(TaskTable tasks, CancellationToken daemonStopping)
    {
        var wait = TimeSpan.Zero;
        while (true)
        {
            var registered = false;
            var isRemoved = false;
            try
            {
                await SessionAsync(
                    tasks,
                    () =>
                    {
                        registered = true;
                        _registered.TrySetResult();
                    },
                    daemonStopping
                );
            }
            catch (Exception error)
            {
                daemonStopping.ThrowIfCancellationRequested(); // takes precedence over other errors
                LogSessionEnded(error.Message);
                NoteFailure(error);
                SessionFailed?.Invoke();
                if (error is RpcFault { IsCallerRemoved: true })
                {
                    tasks.StopAfterRemoval();
                }

                isRemoved = error is RpcFault { Status: RpcStatus.NotFound or RpcStatus.PermissionDenied };
                if (isRemoved)
                {
                    ClusterUpdated?.Invoke(new ClusterUpdate(null, [], null, null, Removed: true));
                }
            }

            daemonStopping.ThrowIfCancellationRequested();
            wait =
                isRemoved || _isClone ? RemovedRetry
                : registered || wait == TimeSpan.Zero ? FirstRetry
                : Backoff.Next(wait, MaxRetry);

            // Add jitter, so that the agents of a lost leader do not all reach the next one at the same time.
            await Task.Delay(wait * (0.5 + (random.NextDouble() / 2)), time, daemonStopping);
        }
    }

    private void NoteFailure(Exception error)
    {
        // A manager's refusal calls that manager "this node".
        _lastError = error is RpcFault { Status: RpcStatus.NotLeader } ? "the managers that it reaches do not lead" : error.Message;
        if (error is RpcFault { Status: RpcStatus.FailedPrecondition })
        {
            _isClone = true;
            RefusedAsClone?.Invoke(error.Message);
        }
    }

    private async Task SessionAsync(TaskTable tasks, Action registered, CancellationToken daemonStopping)
    {
        using var session = CancellationTokenSource.CreateLinkedTokenSource(daemonStopping);

        // Create this before collecting the state to report, so that later changes restart the session.
        var restart = _restart = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var description = await executor.DescribeAsync(daemonStopping);
        var tls = Tls?.Current;
        var containers = await executor.ListAsync(daemonStopping);
        var request = new SessionRequest
        {
            Description = tls?.In(description) ?? description,
            Address = address(),
            HasNetworks = true,
            IsShuttingDown = _isShuttingDown,
            Attachments = networks.Attachments,
            Conditions = Conditions.Current,
            Instance = Instance,
            IsClone = _isClone,
            RunningContainers =
            [
                .. containers.Where(found => found.Running).Select(found => found.Container?.ContainerId).OfType<string>(),
            ],
        };
        request = Describe(request);
        _networks.BeginSession();
        Task heartbeats = Task.CompletedTask;
        Task reports = Task.CompletedTask;
        Task acknowledgements = Task.CompletedTask;
        Task restarts = Task.CompletedTask;
        Exception? cause = null;
        try
        {
            var isOpen = false;
            await foreach (var message in client.SessionAsync(request, session.Token))
            {
                _contact.Open();
                Received?.Invoke(message);
                if (message.Assignments is { } assignments)
                {
                    _networks.Take(assignments);
                    tasks.Apply(assignments, message.Recoveries ?? 0, daemonStopping);
                }

                if (message.Proxy is { } configuration)
                {
                    Proxy?.Configure(configuration);
                }

                if (
                    message.Node is not null
                    || !message.Managers.IsDefaultOrEmpty
                    || message.TrustRoot is not null
                    || message.IssuingRoot is not null
                )
                {
                    ClusterUpdated?.Invoke(
                        new ClusterUpdate(message.Node, message.Managers, message.TrustRoot, message.IssuingRoot, Removed: false)
                    );
                }

                if (!isOpen)
                {
                    isOpen = true;
                    _hasAnnouncedShutdown = request.IsShuttingDown;
                    registered();
                    LogRegistered(message.SessionId);
                    heartbeats = EndSessionAfterAsync(BeatAsync(message.SessionId, tls, request.Conditions, session.Token), session);
                    reports = EndSessionAfterAsync(_reporter.RunAsync(client, message.SessionId, session.Token), session);
                    acknowledgements = EndSessionAfterAsync(
                        _networks.AcknowledgeAsync(client, message.SessionId, Proxy, session.Token),
                        session
                    );
                    restarts = EndSessionAfterAsync(restart.Task.WaitAsync(session.Token), session);
                }
            }
        }
        catch (Exception error)
        {
            cause = error;
        }

        _contact.Lose();
        session.Cancel();
        Exception?[] causes =
        [
            await ErrorOfAsync(heartbeats),
            await ErrorOfAsync(reports),
            await ErrorOfAsync(acknowledgements),
            await ErrorOfAsync(restarts),
            cause,
        ];
        var removal = causes.FirstOrDefault(one => one is RpcFault { IsCallerRemoved: true });
        if ((removal ?? causes.FirstOrDefault(one => one is not null and not OperationCanceledException)) is { } first)
        {
            throw first;
        }
    }

    /// <summary>
    /// Sends heartbeats. Ends the session if a response takes too long, because the manager may be frozen or
    /// disconnected. The limit is at most two periods, so that the node registers with the next leader before being
    /// considered down.
    /// </summary>
    private async Task BeatAsync(string sessionId, NodeTls? reported, ImmutableArray<Condition> known, CancellationToken session)
    {
        var timeout = TimeSpan.FromSeconds(2);
        var roundTrip = TimeSpan.MaxValue;
        var volumes = new VolumeAnswers(ListVolumes);
        ImmutableArray<string>? sentVolumes = null;
        ImmutableArray<VolumeWrite> sentWrites = [];
        while (true)
        {
            using var timeoutSource = new CancellationTokenSource(timeout, time);
            using var call = CancellationTokenSource.CreateLinkedTokenSource(session, timeoutSource.Token);
            HeartbeatResponse response;
            var tls = Tls?.Current;
            var (conditions, local, writes) = (Conditions.Current, LocalVolumes(), VolumeWrites());
            var request = new HeartbeatRequest
            {
                SessionId = sessionId,
                Tls = ReferenceEquals(tls, reported) ? null : tls,
                Conditions = conditions.SequenceEqual(known) ? null : conditions,
                LocalVolumes = local == sentVolumes ? null : local,
                Writes = writes == sentWrites ? [] : writes,
                BusyTasks = Proxy?.BusyTasks ?? [],
                HasLeftFront = Proxy?.HasLeftFront == true,
                UncertifiedHosts = Proxy?.TakeUncertifiedHosts() ?? [],
                Leases = _leases?.Held ?? [],

                // Such tasks are conditions, so the others need not be searched at every heartbeat.
                UnknownBinds = conditions.Any(one => one.Topic == TaskWorker.UnknownTopic) ? [.. _tasks!.UnknownBinds] : [],
            };
            var (sent, askedAt) = (time.GetTimestamp(), Leases?.Now ?? TimeSpan.Zero);
            try
            {
                response = await client.HeartbeatAsync(volumes.AddTo(request), call.Token);
                _leases?.Take(response.Leases, askedAt);
                volumes.Take(response, session);
                (reported, known, sentVolumes, sentWrites) = (tls, conditions, local, writes);
            }
            catch (OperationCanceledException) when (timeoutSource.IsCancellationRequested && !session.IsCancellationRequested)
            {
                throw new TimeoutException("the manager does not respond to heartbeats");
            }

            var period = response.Period > TimeSpan.Zero ? response.Period : TimeSpan.FromSeconds(1);
            var elapsed = time.GetElapsedTime(sent);
            roundTrip = elapsed < roundTrip ? elapsed : roundTrip;
            timeout = period + (roundTrip < period / HeartbeatRoundTrips ? roundTrip * HeartbeatRoundTrips : period);
            await (Tls is null ? Task.Delay(period, time, session) : Tls.ChangedWithinAsync(period, time, session));
        }
    }

    /// <summary>Ends the session as soon as one of its loops ends.</summary>
    private static async Task EndSessionAfterAsync(Task loop, CancellationTokenSource session)
    {
        try
        {
            await loop;
        }
        finally
        {
            session.Cancel();
        }
    }

    private static async Task<Exception?> ErrorOfAsync(Task loop)
    {
        try
        {
            await loop;
            return null;
        }
        catch (Exception error)
        {
            return error;
        }
    }
}

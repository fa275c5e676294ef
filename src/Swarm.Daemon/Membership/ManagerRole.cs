using Microsoft.Extensions.Logging;
using Swarm.Api;
using Swarm.Daemon.Host;
using Swarm.Daemon.Logging;
using Swarm.Daemon.Managers;
using Swarm.Daemon.State;
using Swarm.Manager;
using Swarm.Manager.Control;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Features;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Inventory;
using Swarm.Manager.Loops;
using Swarm.Manager.Membership;
using Swarm.Manager.Membership.Certificates;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Operations.Logs;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.RegistryServer.Content;
using Swarm.Rpc;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Hosting;
using Swarm.Rpc.Membership;
using Swarm.Rpc.Volumes;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Inspection;
using Swarm.Store.Replication;
using Swarm.Ui;

namespace Swarm.Daemon.Membership;

/// <summary>State of a node while it is a manager: its replica of the store, the control loops and the services for other nodes.</summary>
internal sealed class ManagerRole : IAsyncDisposable
{
    /// <summary>Maximum duration of a call between managers. Installing a snapshot takes longest.</summary>
    private static readonly TimeSpan PeerCallTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Delay between attempts to join the Raft group.</summary>
    private static readonly TimeSpan JoinRetry = TimeSpan.FromMilliseconds(500);

    /// <summary>Time to elect a successor before a stop.</summary>
    private static readonly TimeSpan HandOverTimeout = TimeSpan.FromSeconds(2);

    private readonly RaftConsensus _consensus;
    private readonly BackgroundLoops _loops;
    private readonly ConditionBoard _conditions;
    private readonly WakeUp _joins = new();

    private ManagerRole(ReplicatedStore store, RaftConsensus consensus, BackgroundLoops loops, ConditionBoard conditions)
    {
        Store = store;
        _consensus = consensus;
        _conditions = conditions;
        _loops = loops;
    }

    internal ReplicatedStore Store { get; }

    internal RpcServices Services { get; private init; } = RpcServices.None;

    internal required NodeCertificateAuthority Authority { get; init; }

    internal required ImageFollower Follower { get; init; }

    internal LogEnd LogEnd
    {
        get
        {
            var (term, index) = _consensus.LastEntry;
            return new LogEnd
            {
                Recoveries = Store.View.Cluster?.Recoveries ?? 0,
                Term = term,
                Index = index,
            };
        }
    }

    private ImageKeeper? Keeper { get; init; }

    private Images.OwnImages? Images { get; init; }

    internal TagRecorder? Tags { get; private init; }

    internal required ContentHandover Handover { get; init; }

    internal required PlanQueue Plans { get; init; }

    internal required ReplicaInspection Inspection { get; init; }

    internal ServedPort? RegistryPort { get; private init; }

    internal ServedPort? UiPort { get; private init; }

    /// <param name="outdated">Called with the reason when this manager was removed or left behind and must give up its role.</param>
    /// <param name="diverged">Called with the proof when a leader has contradicted this manager's log.</param>
    /// <exception cref="UntrustedLogException">The log is damaged, missing, or not the one that this node wrote.</exception>
    internal static async Task<ManagerRole> StartAsync(
        ClusterMember.Parts parts,
        RpcChannels channels,
        PeerAddressBook book,
        OwnAddress address,
        Action<string> outdated,
        Action<string> diverged,
        RaftBootstrap bootstrap,
        CancellationToken cancellation
    )
    {
        var nodeId = parts.Credentials.Identity.NodeId;
        var naming = new NamingLoggers(parts.Loggers);
        parts = parts with { Loggers = naming };
        var (store, consensus, inspection) = await OpenStoreAsync(parts, channels, book, address, outdated, bootstrap, cancellation);
        naming.UseNamesOf(store);
        var isNewManager = bootstrap == RaftBootstrap.Found || consensus.LastEntry is (_, 0);
        var conditions = parts.Tasks.Conditions.OpenSection();
        var loops = new BackgroundLoops(conditions, parts.Time, parts.Loggers.CreateLogger<BackgroundLoops>());
        loops.Run("log failure", async token => parts.Fatal(await consensus.Failed.WaitAsync(token)));
        loops.Run("log conflict", async token => diverged(await consensus.Diverged.WaitAsync(token)));
        var changes = new MembershipQueue();
        var dispatcher = new Dispatcher(store, parts.Time, SystemRandom.Shared, parts.Loggers, book.Find);
        List<LeaderLoop> leading = [];
        var reconciler = new RoleReconciler(store, store.Consensus, changes, parts.Time, parts.Loggers.CreateLogger<RoleReconciler>());
        var externalAuthority = new CfsslClient(() => parts.Credentials.Current, parts.Time);
        loops.Run("unlock key", token => LockLoop.RunAsync(store, parts.Keys, consensus.RewrapAsync, token));
        loops.Run("manager addresses", new ManagerAddressSync(store, book).RunAsync);
        loops.Run("membership changes", changes.RunAsync);
        leading.Add(new("roles", reconciler.RunAsync));
        var nodes = new NodeWorkClient(channels);
        var lostLog = parts.Loggers.CreateLogger<LostNodes>();
        var lostNodes = new LostNodes(
            store,
            node => node.Status.State == NodeState.Down,
            (at, id, token) => nodes.MeetAsync(at, id, address.Current, token),
            parts.Time,
            lostLog
        );
        leading.Add(new("lost nodes", lostNodes.RunAsync));
        var lostManagers = new LostNodes(
            store,
            node => node.Manager is null && store.Leadership.LeaderId is null,
            AskAsync,
            parts.Time,
            lostLog
        );
        loops.Run("lost managers", lostManagers.RunAsync);
        loops.Run("cluster events", new ClusterEvents(store, parts.Tasks.Events).RunAsync);
        loops.Run("elections", new ElectionEvents(store, inspection, parts.Tasks.Events).RunAsync);
        TagRecorder? tags = null;
        if (parts.Tasks.Images?.Own is { } own)
        {
            tags = own.StartRecording(isNewManager, () => new(store, nodes, parts.Time, nodeId, own));
            loops.Run("image tags", token => tags.RunAsync(conditions, token));
        }

        var images = new ClusterImages(store, nodes, parts.Time, tags);
        var follower = new ImageFollower(store, images, new OutsideRegistries(parts.Tasks.Images?.Queries), parts.Time);
        var (uiPort, registryPort, plans) = (new ServedPort(), new ServedPort(), new PlanQueue());
        parts.Tasks.Monitoring?.Start(loops, store);
        var pageAccess = new NodeTaskAccess(store, nodes, parts.Time) { VolumeDialer = NodeVolumesClient.Dialer(channels) };
        var page = WebPage(parts, store, inspection, pageAccess, uiPort, plans);
        loops.Run("web page", page.RunAsync);
        loops.Run("logouts of the web page", page.ShareLogoutsAsync);
        loops.Run("leader of the web page", page.WatchLeaderAsync);
        var registry = parts.Tasks.Images?.Registry;
        var peers = new RegistryPeers(channels);
        ImageKeeper? keeper = null;
        if (registry is not null)
        {
            var member = new RegistryMember(store, peers, parts.Loggers.CreateLogger<RegistryMember>()) { Audit = parts.Tasks.Audit };
            var replication = new RegistryReplication(store, peers, parts.Time, parts.Loggers.CreateLogger<RegistryReplication>())
            {
                Conditions = conditions,
            };
            loops.Run("registry", new RegistryService(member, nodeId, registry, registryPort, parts.Time, parts.Loggers).RunAsync);
            keeper = new ImageKeeper(store, nodeId, registry, parts.Tasks.Images!.IsOwn, parts.Time);
            loops.Run("images of services", token => keeper.RunAsync(conditions, token));
            leading.Add(new("registry copies", replication.RunAsync));
            leading.Add(new("registry garbage", new RegistryGarbage(store, parts.Time).RunAsync));
        }

        loops.Run("manager conditions", new ManagerConditions(store, uiPort, registryPort, conditions, parts.Time).RunAsync);
        loops.Run("store time", store.Timekeeper.RunAsync);
        loops.Run("state comparison", new StateWatch(store, conditions, parts.Time).RunAsync);
        var controlLoops = new ManagerLoops(store, dispatcher, parts.Time, SystemRandom.Shared, parts.Loggers)
        {
            Others = leading,
            Outside = new LeaderOutside(nodes, follower, parts.Tasks.WebProxy),
            Volumes = NodeVolumesClient.Dialer(channels),
            Conditions = conditions,
        };
        loops.Run("control loops", controlLoops.RunAsync);
        var authority = new NodeCertificateAuthority(
            store,
            parts.Time,
            parts.Loggers.CreateLogger<NodeCertificateAuthority>(),
            externalAuthority
        );
        return new ManagerRole(store, consensus, loops, conditions)
        {
            Authority = authority,
            Follower = follower,
            Keeper = keeper,
            Tags = tags,
            Images = parts.Tasks.Images?.Own,
            Handover = new ContentHandover(store, peers, parts.Time),
            RegistryPort = registry is null ? null : registryPort,
            UiPort = uiPort,
            Plans = plans,
            Inspection = inspection,
            Services = new RpcServices
            {
                Dispatcher = dispatcher,
                NodeCa = authority,
                Membership = new MembershipService(
                    store,
                    store.Consensus,
                    changes,
                    book,
                    parts.Time,
                    parts.Loggers.CreateLogger<MembershipService>()
                )
                {
                    Reach = (id, at, token) => nodes.MeetAsync(at, id, address.Current, token),
                },
                Consensus = PeerTransport.Serve(inspection),
                ImageDirectory = images,
                UpdateHooks = new UpdateHooks(follower, parts.Tasks.Audit, parts.Time),
                RegistryStorage = registry,
                CheckDeparture = async (id, token) => Departures.Of(await StoreFaults.ReadAsync(store, token), id),
            },
        };

        async Task AskAsync(string at, string id, CancellationToken token)
        {
            foreach (var manager in await nodes.MeetAsync(at, id, address.Current, token))
            {
                book.Hint(manager.NodeId, manager.Address);
            }
        }
    }

    /// <summary>
    /// Requests membership in the Raft group until it is granted, and again after each address change and each call of
    /// <see cref="JoinAgain"/>. This covers nodes that were promoted, restarted or moved. Call it once <see
    /// cref="Services"/> are offered.
    /// </summary>
    internal void MaintainMembership(
        MembershipClient membership,
        OwnAddress address,
        TaskCompletionSource admitted,
        TimeProvider time,
        ILogger logger
    ) => _loops.Run("join", async cancellation =>
        {
            while (true)
            {
                var current = address.Current;
                try
                {
                    await membership.JoinManagerAsync(new JoinManagerRequest { Address = current }, cancellation);
                    await StoreFaults.ReadAsync(Store, cancellation);
                    admitted.TrySetResult();
                    _conditions.Clear("role", "join");
                    using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                    var waits = new[] { address.WaitForChangeAsync(current, either.Token), _joins.WaitAndResetAsync(either.Token) };
                    await Task.WhenAny(waits);
                    await either.CancelAsync();
                    await Task.WhenAll(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    cancellation.ThrowIfCancellationRequested();
                }
                catch (RpcFault fault)
                {
                    ClusterMember.LogNotJoined(logger, fault.Message);
                    var message = $"this manager cannot join the others: {fault.Message}";
                    _conditions.Raise(Condition.Warning("role", "join", message, $"the managers need a leader that reaches {current}"));
                    await Task.Delay(JoinRetry, time, cancellation);
                }
            }
        });

    /// <summary>
    /// Requests membership again, whatever this replica says. A removed member may never learn of its removal, because
    /// the others stop sending to it. For a current member, the request has no effect.
    /// </summary>
    internal void JoinAgain() => _joins.Set();

    /// <inheritdoc cref="ImageKeeper.KeepAsync"/>
    internal Task<string?> KeepImageAsync(string image, CancellationToken cancellation) =>
        Keeper?.KeepAsync(image, cancellation) ?? Task.FromResult<string?>(null);

    /// <summary>
    /// Transfers leadership before a clean stop, while this node still responds. Bounded: a leader that finds no successor stops anyway.
    /// </summary>
    internal async Task HandOverAsync(string self, TimeProvider time)
    {
        if (!Store.Leadership.IsLeader || !LeadershipTransfer.IsPossible(Store.Consensus.Members, self))
        {
            return;
        }

        using var deadline = new CancellationTokenSource(Store.Consensus.WithElection(HandOverTimeout), time);
        try
        {
            await LeadershipTransfer.ToAnotherAsync(Store, Store.Consensus, self, deadline.Token);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // The others elect a leader once this node has stopped.
        }
    }

    public async ValueTask DisposeAsync()
    {
        Images?.StopRecording();
        await _loops.DisposeAsync();
        _conditions.Close();
        await Store.DisposeAsync();
    }

    private static UiServer WebPage(
        ClusterMember.Parts parts,
        ReplicatedStore store,
        ReplicaInspection inspection,
        NodeTaskAccess access,
        ServedPort port,
        PlanQueue plans
    ) =>
        new(store, parts.Credentials.Identity.NodeId, parts.Directory, access, parts.Time, parts.Loggers.CreateLogger<UiServer>())
        {
            Services = new ServiceControl(store, new IdSource(parts.Random), parts.Time) { Paths = access.Paths },
            Port = port,
            Plans = plans,
            Inspection = inspection,
            Audit = parts.Tasks.Audit,
        };

    private static async Task<(ReplicatedStore, RaftConsensus, ReplicaInspection)> OpenStoreAsync(
        ClusterMember.Parts parts,
        RpcChannels channels,
        PeerAddressBook book,
        OwnAddress address,
        Action<string> outdated,
        RaftBootstrap bootstrap,
        CancellationToken cancellation
    )
    {
        var nodeId = parts.Credentials.Identity.NodeId;
        LogIdentity.Claim(parts.Directory, bootstrap);
        ReplicatedStore? replica = null;
        var calls = new PeerCalls(
            channels,
            book,
            () => new PeerSelf(address.Current, replica?.View.Cluster?.Recoveries ?? 0),
            outdated,
            PeerCallTimeout
        );
        var transport = new PeerTransport(calls);
        var options = new RaftOptions
        {
            Directory = LogIdentity.Folder(parts.Directory),
            NodeId = nodeId,
            Bootstrap = bootstrap,
            DataKeys = parts.Keys.DataKeys.Use(),
            Settings = () => replica?.View.Cluster?.Spec,
            Ticks = () =>
                parts.Ticks.Or(
                    replica?.View.Cluster?.Spec is { } spec ? new RaftTicks(spec.ElectionTick, spec.HeartbeatTick) : RaftTicks.Default
                ),
        };
        RaftConsensus? consensus = null;
        var store = new ReplicatedStore(
            nodeId,
            state => consensus = new RaftConsensus(options, state, transport, parts.Time, parts.Loggers),
            transport,
            parts.Time
        );
        replica = store;
        try
        {
            await store.StartAsync(cancellation);

            // A recovery that cannot read the log must leave the reasons to distrust it.
            if (bootstrap == RaftBootstrap.Recover)
            {
                LogIdentity.Record(parts.Directory);
                Divergence.Delete(parts.Directory);
            }
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }

        return (store, consensus!, new ReplicaInspection(store, consensus!, transport, parts.Time));
    }
}

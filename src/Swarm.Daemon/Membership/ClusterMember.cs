using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Agent;
using Swarm.Daemon.Host;
using Swarm.Daemon.Networks;
using Swarm.Daemon.State;
using Swarm.Manager.Membership;
using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using Swarm.Proxy;
using Swarm.Rpc;
using Swarm.Rpc.Certificates;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Hosting;
using Swarm.Rpc.Membership;
using Swarm.Rpc.Volumes;
using Swarm.Rpc.Work;
using Swarm.Security;
using Swarm.Security.Certificates;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Daemon.Membership;

/// <summary>
/// A node as part of a cluster: the port for other nodes, the agent, certificate renewal and, on a manager, the manager role.
/// </summary>
internal sealed partial class ClusterMember : IAsyncDisposable
{
    /// <summary>Delay between attempts to reach a manager at a configured address.</summary>
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(1);

    private readonly Parts _parts;
    private readonly ILogger _logger;
    private readonly RpcChannels _channels;
    private readonly MembershipClient _membership;
    private readonly CertificateRenewal _renewal;
    private readonly AgentTls _tls;
    private readonly BackgroundLoops _loops;
    private readonly RpcServer _server;
    private readonly RoleSwitch _role;

    /// <summary>Trust roots that the managers sent last.</summary>
    private volatile string _roots = "";
    private readonly PendingWrites _writes;
    private readonly OwnAddress _address;
    private volatile NodeRecord _record;
    private FileJournal? _journal;
    private NodeAgent? _agent;
    private NodeProxy? _proxy;

    private ClusterMember(Parts parts, RpcChannels channels, PeerAddressBook book, PendingWrites writes, RpcServer server)
    {
        _parts = parts;
        _record = parts.Record;
        _address = new OwnAddress(parts.Record.AdvertiseAddress);
        _logger = parts.Loggers.CreateLogger<ClusterMember>();
        _channels = channels;
        Managers = book;
        _writes = writes;
        _server = server;
        _membership = new MembershipClient(channels, book, parts.Random, parts.Time);
        _role = new RoleSwitch(parts, channels, book, _membership, _address, server, _logger);
        _loops = new BackgroundLoops(writes.Conditions, parts.Time, parts.Loggers.CreateLogger<BackgroundLoops>());
        _tls = new AgentTls(NodeTls.Of(parts.Credentials.Current));
        _renewal = new CertificateRenewal(
            parts.Credentials,
            NodeRenewal.Create(OwnAuthority, _role, channels, book, parts),
            parts.Random,
            parts.Time,
            parts.Loggers.CreateLogger<CertificateRenewal>()
        )
        {
            Conditions = writes.Conditions,
        };
        parts.Credentials.Replaced += OnCertificateReplaced;
        parts.Tasks.Images?.Trust(parts.Credentials.Current.Trust);
        parts.Keys.Locked += _renewal.RenewSoon;
    }

    /// <param name="Directory">The node's cluster directory, with certificates, log and agent state.</param>
    /// <param name="Fatal">Called when this node's log can no longer be written. The daemon must then stop.</param>
    /// <param name="OwnBridge">Name of the container bridge, whose address is never advertised.</param>
    internal sealed record Parts(
        string Directory,
        string OwnBridge,
        NodeRecord Record,
        NodeKeyRing Keys,
        NodeTasks Tasks,
        Action<Exception> Fatal,
        Random Random,
        TimeProvider Time,
        ILoggerFactory Loggers
    )
    {
        /// <summary>Raft ticks from the daemon's flags. They take precedence over the cluster's setting.</summary>
        internal RaftTicks Ticks { get; init; }

        internal NodeCredentials Credentials => Keys.Credentials;
    }

    internal NodeIdentity Identity => _parts.Credentials.Identity;

    internal NodeCertificate Certificate => _parts.Credentials.Current;

    internal NodeRecord Record => _record;

    /// <summary>Why this node does not take part in its cluster. Empty if it does.</summary>
    internal string Problem
    {
        get
        {
            if (_isRemoved)
            {
                return "this node was removed from the cluster: to use it again, run `swarm leave --force` and join";
            }

            if (_role.Refusal is { Length: > 0 } refusal)
            {
                return refusal;
            }

            if (_parts.Time.GetUtcNow() is var now && Certificate.NotAfter <= now)
            {
                return string.Create(
                    CultureInfo.InvariantCulture,
                    $"this node's certificate expired at {Certificate.NotAfter.ToUniversalTime():u}, and its clock says {now:u}: "
                        + $"it is renewed when a manager responds. If none does, run `swarm leave --force` and join again"
                );
            }

            // The API explains a manager's missing leader in Docker's words.
            return Manager is null ? _agent?.Disconnection ?? "" : "";
        }
    }

    internal ManagerRole? Manager => _role.Manager;

    internal bool HasDiverged => _role.HasDiverged;

    /// <summary>`null` before <see cref="StartWorking"/>.</summary>
    internal NodeAgent? Agent => _agent;

    internal PeerAddressBook Managers { get; }

    /// <param name="bootstrap">How a manager without a log starts one.</param>
    internal static async Task<ClusterMember> StartAsync(Parts parts, RaftBootstrap bootstrap, CancellationToken cancellation)
    {
        var book = KnownManagers.Read(parts.Directory);
        var conditions = parts.Tasks.Conditions.OpenSection();
        var writes = new PendingWrites(parts.Time, parts.Loggers.CreateLogger<PendingWrites>()) { Conditions = conditions };
        book.WriteFailed = refusal => writes.ScheduleRetry("the managers' addresses", book.Save, refusal);
        ClusterMember? member = null;
        var channels = new RpcChannels(parts.Credentials, parts.Time)
        {
            // Read from the current record, because the address can change.
            MapAddress = address => (Volatile.Read(ref member)?._record ?? parts.Record).AddressToDial(address),
            IsRemoved = book.IsRemoved,
        };
        var options = new RpcServerOptions
        {
            Listen = NodeAddresses.OfBothFamilies(IPEndPoint.Parse(parts.Record.ListenAddress)),
            Standing = (caller, issuedAt) =>
                Volatile.Read(ref member)?.Manager is { } manager
                    ? NodeStandings.Of(manager.Store.View, caller, issuedAt)
                    : KnownManagers.StandingOf(book, caller),
            IsOutdated = (id, recoveries) =>
                Volatile.Read(ref member)?.Manager is { } manager && ClusterRecovery.IsOutdated(manager.Store.View, id, recoveries),
            Audit = parts.Tasks.Audit,
            PeerSeen = book.SetReported,
            Peers = () => book.Addresses,
            Describe = (request, token) =>
                RecoveryInquiry.AnswerAsync(book, Volatile.Read(ref member)?.Manager, request, parts.Time, token),
        };
        var server = await RpcServer.StartAsync(
            options,
            RoleSwitch.OnEveryNode(parts.Tasks, RpcServices.None),
            parts.Credentials,
            parts.Time,
            parts.Loggers,
            cancellation
        );
        Volatile.Write(ref member, new ClusterMember(parts, channels, book, writes, server));
        try
        {
            if (member.Identity.Role == NodeRole.Manager)
            {
                await member._role.StartManagerAsync(bootstrap, offer: bootstrap != RaftBootstrap.Recover, cancellation);
            }

            return member;
        }
        catch
        {
            await member.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Starts serving other managers, once a survivor's recovery is durable. Earlier, they must not reach it, because
    /// their messages count as long as they are members.
    /// </summary>
    internal void OfferManager() => _role.OfferManager();

    /// <summary>Reports this node's address to the manager at <paramref name="address"/>, and learns which managers it knows.</summary>
    /// <exception cref="RpcFault">No manager of this cluster responds at the address.</exception>
    internal async Task ConnectManagerAsync(string address, CancellationToken cancellation)
    {
        await _membership.MeetAsync(address, _address.Current, cancellation);
        LogManagerFound(address);
    }

    /// <summary>Retries each address until a manager has responded there once. Finds managers that have moved.</summary>
    internal void SearchManagers(IReadOnlyList<string> addresses)
    {
        foreach (var address in addresses)
        {
            var retry = new Retry(_parts.Time, SearchInterval, e => e is RpcFault) { Report = e => LogManagerNotFound(address, e.Message) };
            _loops.Run("look for " + address, stop => retry.RunAsync(() => ConnectManagerAsync(address, stop), stop));
        }
    }

    /// <summary>Starts the agent and the background loops. The records of a new cluster must be committed first.</summary>
    internal void StartWorking()
    {
        _loops.Run("refused writes", _writes.RunAsync);
        _loops.Run("certificate renewal", _renewal.RunAsync);
        _loops.Run("role", _role.FollowCertificateAsync);
        _loops.Run("outdated manager", _role.FollowRefusalsAsync);
        _loops.Run("own address", token => AddressWatcher.RunAsync(RenewAddress, token));

        var client = new DispatcherClient(_channels, Managers, _parts.Random, _parts.Time)
        {
            Own = () => new OwnManager(_parts.Credentials, _address.Current, () => _server.Services.Dispatcher),
            BeforeAsking = _role.FinishYieldingAsync,
            BeforeFollowing = (first, token) => _role.YieldToRecoveryAsync(first.Recoveries, first.Managers, token),
        };
        _journal = new FileJournal(Path.Combine(_parts.Directory, "agent")) { Logger = _parts.Loggers.CreateLogger<FileJournal>() };
        var network = new ReportedNetwork(() => _record, NodeSubnets.Survey, _parts.Tasks.Firewalls, _parts.Time);
        _agent = new NodeAgent(
            Identity.NodeId,
            client,
            _parts.Tasks.Executor,
            _parts.Tasks.Networks,
            _journal,
            () => _address.Current,
            _parts.Time,
            SystemRandom.Shared,
            _parts.Loggers
        )
        {
            Tls = _tls,
            Instance = Ids.New(SystemRandom.Shared),
            WorksAlone = true,
            Leases = _parts.Tasks.Leases,
            LocalVolumes = () => _parts.Tasks.Volumes?.Services.LocalVolumes,
            VolumeWrites = () => _parts.Tasks.Volumes?.Services.Writes.Current ?? [],
            ListVolumes = _parts.Tasks.Volumes is { } volumes ? token => volumes.ListAsync(new(), token) : null,
            Conditions = _parts.Tasks.Conditions,
            Describe = network.Describe,
            Proxy = _parts.Tasks.Sites is { } host ? StartProxy(host) : null,
        };
        _agent.ClusterUpdated += Apply;
        _agent.SessionFailed += _renewal.CheckClock;
        _agent.RefusedAsClone += _role.Refuse;
        _parts.Tasks.Upkeep?.Start(_loops, _agent, _writes.Conditions);
        _parts.Tasks.Volumes?.Services.Start(_loops, _agent, Identity.NodeId, _parts.Tasks.Conditions);
        _loops.Run("agent", _agent.RunAsync);
        _loops.Run("own subnets", token => network.WatchAsync(_agent.RestartSession, token));
        _parts.Tasks.Cluster.Member = new MemberNetworks(client, _agent, _parts.Time);
        var images = new ImageSources(_channels, Managers, _parts.Random, _parts.Time, _parts.Loggers.CreateLogger<ImageSources>());
        _parts.Tasks.Images?.Peers.Join(images, areShared: () => Manager is not null);
        _parts.Tasks.Volumes?.Pulls.Start(_channels);
        _role.MaintainMembership();
    }

    /// <summary>Completes when the managers consider this node ready. Valid only after <see cref="StartWorking"/>.</summary>
    internal Task Registered => _agent!.Registered;

    /// <inheritdoc cref="RoleSwitch.Admitted"/>
    internal Task Admitted => _role.Admitted;

    /// <inheritdoc cref="MembershipClient.WithdrawAsync"/>
    internal Task<bool> WithdrawAsync(CancellationToken cancellation) => _membership.WithdrawAsync(cancellation);

    /// <summary>Hands over leadership before a clean stop, while everything still runs.</summary>
    internal Task HandOverAsync() => Manager is { } manager ? manager.HandOverAsync(Identity.NodeId, _parts.Time) : Task.CompletedTask;

    /// <summary>Transfers leadership to another manager, whichever manager has it now.</summary>
    internal async Task<string> TransferLeadershipAsync(string successor, CancellationToken cancellation) =>
        (await _membership.TransferLeadershipAsync(new TransferLeadershipRequest { Successor = successor }, cancellation)).LeaderId;

    /// <summary>Removes this manager from the Raft group. Bounded by <paramref name="cancellation"/>.</summary>
    internal Task LeaveConsensusAsync(CancellationToken cancellation) => _membership.LeaveManagerAsync(cancellation);

    /// <inheritdoc cref="RoleSwitch.KeepDisplacedLogAsync"/>
    internal Task KeepDisplacedLogAsync(CancellationToken cancellation) => _role.KeepDisplacedLogAsync(cancellation);

    /// <summary>Client for tasks on other nodes, used by a manager.</summary>
    internal INodeWorkClient Work => new NodeWorkClient(_channels);

    internal DepartureClient Departure => new(_channels, Managers, _parts.Random, _parts.Time);

    internal VolumeDialer Volumes => NodeVolumesClient.Dialer(_channels);

    /// <summary>Stops and removes all tasks of this node.</summary>
    internal Task RemoveTasksAsync(CancellationToken cancellation)
    {
        _proxy?.Withdraw();
        return _agent!.RemoveAllAsync(cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        _parts.Tasks.Cluster.Member = null;
        _parts.Tasks.Images?.Peers.Leave();
        _parts.Tasks.Volumes?.Pulls.Stop();
        _parts.Credentials.Replaced -= OnCertificateReplaced;
        _parts.Tasks.Images?.Trust(null);
        _parts.Keys.Locked -= _renewal.RenewSoon;
        _parts.Tasks.Floating?.HolderLost -= OnHolderLost;
        await _loops.DisposeAsync();
        await _role.StopAsync();
        await _server.DisposeAsync();
        _channels.Dispose();
        _journal?.Dispose();
        _role.Dispose();
        _writes.Conditions.Close();
    }

    /// <summary>A manager whose replica lacks its own promotion must ask the others, even if its certificate has expired.</summary>
    private NodeCertificateAuthority? OwnAuthority() =>
        Manager is { } manager && manager.Store.View.Nodes.Find(Identity.NodeId)?.Role == NodeRole.Manager ? manager.Authority : null;

    private NodeProxy StartProxy(ProxyHost host)
    {
        var hooks = new UpdateHookClient(_channels, Managers, _parts.Random, _parts.Time);
        var proxy = new NodeProxy(
            host with
            {
                Hooks = hooks,
                NodeId = Identity.NodeId,
            },
            _parts.Time,
            _parts.Loggers.CreateLogger<NodeProxy>()
        );
        _loops.Run("HTTP proxy", proxy.RunAsync);
        _parts.Tasks.Floating?.HolderLost += OnHolderLost;
        return _proxy = proxy;
    }

    private void OnHolderLost(IPAddress address) => _proxy?.AvoidNodeAt(address);

    private void OnCertificateReplaced(NodeCertificate certificate)
    {
        _tls.Change(NodeTls.Of(certificate));
        _parts.Tasks.Images?.Trust(certificate.Trust);
        _role.Request(certificate.Identity.Role);
    }

    /// <summary>
    /// Advertises this machine's new address if it has changed. If the port listens on a single address, that takes
    /// effect after a restart.
    /// </summary>
    private void RenewAddress()
    {
        var record = _record;
        var renewed = NodeAddresses.Renewed(record, _parts.OwnBridge);
        if (renewed.AdvertiseAddress == record.AdvertiseAddress)
        {
            return;
        }

        LogMoved(record.AdvertiseAddress, renewed.AdvertiseAddress);
        _writes.Write("the node's address", () => renewed.Save(_parts.Directory));
        _record = renewed;
        if (Identity.Role == NodeRole.Manager)
        {
            Managers.SetReported(Identity.NodeId, renewed.AdvertiseAddress);
        }

        _channels.Reconnect();
        _address.Change(renewed.AdvertiseAddress);
        _agent?.RestartSession(); // a session being opened still has the old address
    }
}

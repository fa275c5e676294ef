using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Networks;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Bridge;

/// <summary>
/// The networks of a node: creates and removes them, attaches containers, publishes their ports, resolves their names,
/// and takes all of it over after a restart of the daemon. One loop owns the state and makes one change at a time. The
/// properties are immutable snapshots that any thread may read.
/// </summary>
/// <remarks>Disposing leaves all containers connected; <see cref="TeardownAsync"/> removes everything.</remarks>
public sealed class BridgeNetworks : IAsyncDisposable
{
    /// <summary>Time between the checks of what the kernel does not announce.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(3);

    private readonly NetworkStack _stack;
    private readonly ChangeLoop _loop;
    private NetlinkMonitor? _monitor;
    private ITimer? _checks;
    private int _isRepairQueued;
    private int _isCheckQueued;

    private BridgeNetworks(BridgeOptions options, NetworkNamespace host, TimeProvider time, Random random, ILoggerFactory logging)
    {
        _stack = new NetworkStack(options, host, time, random, logging, RequestRepair);
        _loop = new ChangeLoop();
    }

    /// <summary>Id of the network <c>bridge</c>.</summary>
    public string DefaultId => _stack.Default.Id;

    /// <summary>All networks by id, including the predefined ones.</summary>
    public ImmutableDictionary<string, NetworkRecord> Records => _stack.Networks.Records;

    /// <summary>The sandboxes by container id.</summary>
    public ImmutableDictionary<string, ContainerSandbox> Sandboxes => _stack.Sandboxes.All;

    /// <summary>
    /// The applied tables of the cluster networks on this node, by network id. They survive a restart.
    /// </summary>
    public ImmutableDictionary<string, NetworkTable> Tables => _stack.Cluster.Applied;

    /// <summary>The cluster's networks that this node cannot create as it is configured, with the reasons.</summary>
    public ImmutableDictionary<string, string> Unsupported => _stack.Pending.Unsupported;

    /// <summary>All of the cluster's networks that this node failed to create, with the reasons.</summary>
    public ImmutableDictionary<string, string> Failed => _stack.Pending.Failed;

    /// <summary>The host's other firewalls.</summary>
    public Firewalls.OtherFirewalls OtherFirewalls => _stack.OtherFirewalls;

    /// <summary>
    /// Creates the bridges and their rules, and takes over containers of an earlier run whose namespaces still exist.
    /// Deletes what belongs to no network or container.
    /// </summary>
    /// <param name="host">The namespace of the bridges. The caller keeps it open longer than the networks.</param>
    /// <param name="random">Must not be used elsewhere.</param>
    public static async Task<BridgeNetworks> StartAsync(
        BridgeOptions options,
        NetworkNamespace host,
        TimeProvider time,
        Random random,
        ILoggerFactory logging,
        CancellationToken cancellation
    )
    {
        var networks = new BridgeNetworks(options, host, time, random, logging);
        try
        {
            await networks._loop.RunAsync(() => networks._stack.RestoreAsync(cancellation), cancellation);
            networks._monitor = new NetlinkMonitor(host, networks.RequestRepair);
            networks._checks = time.CreateTimer(_ => networks.RequestCheck(), null, time.UntilNextPoll(CheckInterval), CheckInterval);
            return networks;
        }
        catch
        {
            await networks.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates a network, which is durable when this returns.</summary>
    /// <exception cref="NetworkFault">The request is invalid, or the host cannot provide the network.</exception>
    public Task<NetworkRecord> CreateAsync(NetworkSpec spec, CancellationToken cancellation) =>
        _loop.RunAsync(() => _stack.Local.CreateAsync(spec), cancellation);

    /// <returns>The removed network.</returns>
    /// <exception cref="NetworkFault">The network does not exist, is predefined, or is in use.</exception>
    public Task<NetworkRecord> RemoveAsync(string network, CancellationToken cancellation) =>
        _loop.RunAsync(() => _stack.Local.RemoveAsync(network), cancellation);

    /// <summary>
    /// Creates the container's namespace with its links, addresses and published ports. Idempotent: an existing
    /// namespace is kept and changed to match the request.
    /// </summary>
    /// <exception cref="NetworkFault">No address is free, or a port is taken.</exception>
    public Task<ContainerSandbox> AttachAsync(SandboxRequest request, CancellationToken cancellation) =>
        _loop.RunAsync(() => _stack.Containers.AttachAsync(request), cancellation);

    /// <summary>Connects a container that has a namespace to one more network.</summary>
    public Task<ContainerSandbox> ConnectAsync(string containerId, EndpointRequest request, CancellationToken cancellation) =>
        _loop.RunAsync(() => _stack.Containers.ConnectAsync(containerId, request), cancellation);

    public Task<ContainerSandbox> DisconnectAsync(string containerId, string networkId, CancellationToken cancellation) =>
        _loop.RunAsync(() => _stack.Containers.DisconnectAsync(containerId, networkId), cancellation);

    /// <summary>Changes a container's name, and the names of its endpoints by network id.</summary>
    public Task<ContainerSandbox> RenameAsync(
        string containerId,
        string name,
        IReadOnlyDictionary<string, ImmutableArray<string>> names,
        CancellationToken cancellation
    ) => _loop.RunAsync(() => Task.FromResult(_stack.Containers.Rename(containerId, name, names)), cancellation);

    /// <summary>
    /// Withdraws the ports, deletes the namespace and releases the addresses. Idempotent. Cancelling stops the
    /// wait, not the removal: the caller may be cleaning up after a cancelled start.
    /// </summary>
    public Task DetachAsync(string containerId, CancellationToken cancellation) =>
        _loop.RunAsync(() => _stack.Containers.DetachAsync(containerId), CancellationToken.None).WaitAsync(cancellation);

    /// <summary>
    /// Detaches every container that is not in <paramref name="running"/>. A daemon calls this at its start, when it
    /// knows which containers survived.
    /// </summary>
    public Task RetainAsync(IReadOnlySet<string> running, CancellationToken cancellation) =>
        _loop.RunAsync(() => _stack.Containers.RetainAsync(running), cancellation);

    /// <summary>
    /// Makes this node's part of the cluster's networks equal to <paramref name="tables"/>, and removes networks that
    /// are not in it. Names and rules are up to date when this completes; connections to endpoints that are gone are
    /// reset soon after.
    /// </summary>
    /// <exception cref="NetworkFault">A network could not be created. The others are up to date.</exception>
    public Task ApplyAsync(string nodeId, ImmutableDictionary<string, NetworkTable> tables, CancellationToken cancellation) =>
        _loop.RunAsync(() => _stack.Cluster.ApplyAsync(nodeId, tables), cancellation);

    /// <summary>Returns a line for each difference between the kernel's state and a network's table.</summary>
    public Task<ImmutableArray<string>> FaultsAsync(string networkId, CancellationToken cancellation) =>
        _loop.RunAsync(() => Task.FromResult(_stack.Check.Run(networkId)), cancellation);

    /// <summary>Tries the encrypted data path, and returns the ids of the nodes whose datagrams do not arrive.</summary>
    /// <param name="nodes">Has all nodes as its peers.</param>
    /// <exception cref="NetworkFault">This node cannot encrypt its networks.</exception>
    public async Task<List<string>> TryEncryptionAsync(string nodeId, NetworkTable nodes, CancellationToken cancellation)
    {
        var links = _stack.OverlayLinks;
        var trial = await _loop.RunAsync(() => Task.FromResult(links.BeginTrial(nodeId, nodes, Tables.Values)), cancellation);
        try
        {
            return await trial.RunAsync(nodeId, nodes, cancellation);
        }
        finally
        {
            await _loop.RunAsync(
                () =>
                {
                    links.TrimSealedPath();
                    return Task.CompletedTask;
                },
                CancellationToken.None
            );
        }
    }

    /// <summary>Returns the path of a container's namespace, whether or not it exists.</summary>
    public string NamespacePath(string containerId) => _stack.Sandboxes.NamespacePath(containerId);

    /// <summary>
    /// Removes all networks, namespaces and rules, then ends. Settings of the whole host, such as <c>ip_forward</c>,
    /// stay.
    /// </summary>
    public async Task TeardownAsync(CancellationToken cancellation)
    {
        await StopChecksAsync();
        _monitor?.Dispose(); // or it would request repairs of what is removed
        await _loop.RunAsync(_stack.TeardownAsync, cancellation);
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopChecksAsync();
        _monitor?.Dispose();
        await _loop.DisposeAsync();
        await _stack.DisposeAsync();
    }

    /// <summary>
    /// Queues a repair. If one is already waiting, it covers all changes until it starts. If the queue is full, a later
    /// deletion or a failing change requests the next repair.
    /// </summary>
    private void RequestRepair()
    {
        if (Interlocked.Exchange(ref _isRepairQueued, 1) == 1)
        {
            return;
        }

        if (!_loop.TryPost(RepairAsync))
        {
            Volatile.Write(ref _isRepairQueued, 0);
        }
    }

    private ValueTask StopChecksAsync() => _checks?.DisposeAsync() ?? ValueTask.CompletedTask;

    private void RequestCheck()
    {
        if (Interlocked.Exchange(ref _isCheckQueued, 1) == 0 && !_loop.TryPost(CheckAsync))
        {
            Volatile.Write(ref _isCheckQueued, 0);
        }
    }

    private async Task CheckAsync()
    {
        await _stack.CheckAsync();
        Volatile.Write(ref _isCheckQueued, 0);
    }

    private Task RepairAsync()
    {
        Volatile.Write(ref _isRepairQueued, 0);
        return _stack.RepairAsync();
    }
}

using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Networking.Connections;
using Swarm.Networking.Dns;
using Swarm.Networking.Firewalls;
using Swarm.Networking.Netlink;
using Swarm.Networking.Networks;
using Swarm.Networking.Nftables;
using Swarm.Networking.Overlay;
using Swarm.Networking.Overlay.Sealing;
using Swarm.Networking.Ports;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Creates and connects everything that a node's networks consist of, and starts, repairs and removes it as a whole.
/// Used by the loop of <see cref="BridgeNetworks"/> only.
/// </summary>
internal sealed partial class NetworkStack : IAsyncDisposable
{
    private readonly BridgeOptions _options;
    private readonly ILogger _logger;
    private readonly RouteSocket _route;
    private readonly FlowSweeper _flows;
    private readonly ConnectionSweeper _connections;
    private readonly PortClaims _claims;
    private readonly SealedPath _sealedPath;
    private readonly OverlayNetworks _overlays;
    private readonly SandboxNames _names;
    private readonly SandboxServices _services;
    private readonly SandboxEndpoints _endpoints;
    private readonly HostLinks _links;
    private readonly HostFirewall _firewall;
    private readonly HostTables _tables;
    private readonly ServiceIngress _ingress;
    private bool _needsRepair;

    /// <param name="requestRepair">Called from any thread when something may be missing; must not block.</param>
    public NetworkStack(
        BridgeOptions options,
        NetworkNamespace host,
        TimeProvider time,
        Random random,
        ILoggerFactory logging,
        Action requestRepair
    )
    {
        NetlinkClosing.Start();
        _options = options;
        _logger = logging.CreateLogger<BridgeNetworks>();
        _route = RouteSocket.In(host);
        _flows = new FlowSweeper(host, logging.CreateLogger<FlowSweeper>());
        _claims = new PortClaims(host, time, _logger);

        var overlayFolder = Path.Combine(options.RunFolder, "overlay");
        var tables = new ClusterTables(overlayFolder);
        var pending = new PendingNetworks(options.Conditions);
        _sealedPath = new SealedPath(host, overlayFolder, time, logging.CreateLogger<SealedPath>());
        OverlayLinks = new OverlayLinks(_route, _sealedPath, overlayFolder);

        Networks = new LiveNetworks();
        Sandboxes = new SandboxStore(options.RunFolder);
        var owners = new AddressOwners(tables, Sandboxes.HasAddress);
        _connections = new ConnectionSweeper(host, owners, options.Conditions, time, logging.CreateLogger<ConnectionSweeper>());
        var routes = new PortRoutes(options, Networks);
        _tables = new HostTables(host, options.Conditions, _logger);
        OtherFirewalls = new OtherFirewalls(host, _tables, options.LinkName, options.Conditions, time);
        var gate = new FirewallGate(
            _tables,
            new GateLink(host, _route, options.LinkName),
            OtherFirewalls,
            options.Conditions,
            options.LinkName
        );
        var dropsTransit = options.ManagesFirewall && !options.ForwardsForOthers;
        var forwarding = new Forwarding(host, _tables, options.LinkName, options.RunFolder, dropsTransit);
        var hostRules = new HostRules(_tables, gate, forwarding);
        _links = new HostLinks(options, host, _route, forwarding);
        _firewall = new HostFirewall(options, host, Networks, Sandboxes, routes, _links, hostRules, OtherFirewalls, _logger);

        var serviceRules = new Ingress(
            host,
            _route,
            hostRules,
            _claims,
            _flows,
            OverlayLinks,
            options.LinkName,
            options.Conditions,
            logging.CreateLogger<Ingress>()
        );
        var ingress = _ingress = new ServiceIngress(options, Networks, tables, OverlayLinks, serviceRules, _logger);
        var planner = new NetworkPlanner(options, _links, time, random);
        var files = new NetworkFiles(options.StateFolder, options.SpareFolder);
        Local = new LocalNetworks(Networks, Sandboxes, planner, files, _links, _firewall, ingress, _logger);
        Default = new DefaultNetwork(options, _links, _logger);

        var names = new ContainerNames();
        var servers = new NameServers(names, host, time, new Random(random.Next()), logging.CreateLogger<NameServers>());
        _names = new SandboxNames(names, servers, options.Conditions);
        _services = new SandboxServices(Networks, Sandboxes, tables, options.Conditions, _logger);
        _endpoints = new SandboxEndpoints(_route, Networks, Sandboxes, OverlayLinks, random);
        var gateway = new OverlayGateway(Networks, Sandboxes, tables, Local, _links);
        var ports = new PortPublisher(Networks, Sandboxes, routes, _claims, _firewall, gate, _flows);
        Containers = new ContainerSandboxes(Networks, Sandboxes, _endpoints, gateway, ports, _services, _names, _logger);

        var members = options.ManagesFirewall ? new MemberFilter(_tables, options.LinkName) : null;
        _overlays = new OverlayNetworks(Networks, Sandboxes, _endpoints, tables, pending, OverlayLinks, members, requestRepair, _logger);
        var perNode = new PerNodeNetworks(Networks, Local, tables, pending, _logger);
        var gone = new GoneEndpoints(Sandboxes, _connections, _flows);
        Cluster = new ClusterNetworks(tables, pending, _overlays, perNode, Containers, gateway, _services, ingress, gone, names);
        Pending = pending;
        Check = new ClusterNetworkCheck(tables, pending, Sandboxes, OverlayLinks, _services);
    }

    public OtherFirewalls OtherFirewalls { get; }

    public OverlayLinks OverlayLinks { get; }

    public LiveNetworks Networks { get; }

    public SandboxStore Sandboxes { get; }

    public DefaultNetwork Default { get; }

    public LocalNetworks Local { get; }

    public ContainerSandboxes Containers { get; }

    public ClusterNetworks Cluster { get; }

    public PendingNetworks Pending { get; }

    public ClusterNetworkCheck Check { get; }

    /// <summary>Takes over what an earlier run left, and deletes what belongs to no network or container.</summary>
    public async Task RestoreAsync(CancellationToken cancellation)
    {
        var containers = Sandboxes.Load();
        var networks = Local.Load(Default.WithoutBridge);
        if (_options.HasBridge)
        {
            var running = containers.Select(file => file.Sandbox?.On(Default.Id)).FirstOrDefault(endpoint => endpoint is not null);
            Local.StartDefault(Default.Plan(running, networks));
        }

        foreach (var network in networks.Where(network => !network.ConfigOnly))
        {
            Local.Restart(network);
        }

        Cluster.Restore();
        foreach (var (containerId, sandbox) in containers)
        {
            Containers.Restore(containerId, sandbox);
        }

        Sandboxes.DeleteStrayNamespaces();
        _endpoints.DeleteStrayLinks();
        OverlayLinks.RemoveStrays();
        await _firewall.ReloadAsync(cancellation);
        await Cluster.FinishRestoreAsync();
        _overlays.Watch();
    }

    /// <summary>Restores links and rules that another program removed. Costs little if nothing is missing.</summary>
    public Task RepairAsync() => TryAsync(RestoreRemovedAsync);

    /// <summary>Repeats what has failed, and looks for changes of the host that the kernel does not announce as deletions.</summary>
    public Task CheckAsync() =>
        TryAsync(async () =>
        {
            if (_needsRepair)
            {
                await RestoreRemovedAsync();
            }

            _links.KeepUp(Networks.Bridges);
            _links.CheckForwarding(isNeeded: Networks.Bridges.Any());
            _links.CheckSubnets(Networks.Bridges);
            _ingress.Check();
            _services.Retry();
            await _firewall.CheckAsync();
        });

    /// <summary>Removes all networks, namespaces and rules, with their files.</summary>
    public async Task TeardownAsync()
    {
        await _firewall.RemoveAsync();
        foreach (var sandbox in Sandboxes.All.Values)
        {
            Containers.Delete(sandbox);
        }

        Cluster.Teardown();
        Local.DeleteLinks();
        Default.Forget();
        Sandboxes.DeleteFolders();
        Directory.Delete(_options.StateFolder, recursive: true);
        Directory.Delete(_options.SpareFolder, recursive: true);
    }

    /// <summary>Ends all threads and closes all sockets. Containers stay connected.</summary>
    public async ValueTask DisposeAsync()
    {
        await _names.DisposeAsync();
        _services.Dispose();
        _overlays.Dispose();
        await _connections.DisposeAsync();
        await _flows.DisposeAsync();
        _firewall.Dispose();
        _claims.Dispose();
        _tables.Dispose();
        OverlayLinks.Dispose();
        _sealedPath.Dispose();
        _route.Dispose();
    }

    /// <summary>Reports every failure as a condition, because an exception would end the loop of all networks.</summary>
    private async Task TryAsync(Func<Task> repair)
    {
        try
        {
            await repair();
            _needsRepair = false;
            _options.Conditions.Clear("repair", "");
        }
        catch (Exception error)
        {
            if (!_needsRepair)
            {
                LogNotRepaired(_logger, error.Message);
            }

            _needsRepair = true;
            var message = $"cannot restore the links and rules of the networks: {error.Message}";
            _options.Conditions.Raise(Model.Condition.Failure("repair", "", message, "remove the cause; the node keeps trying"));
        }
    }

    private async Task RestoreRemovedAsync()
    {
        RepairBridges();
        await _firewall.RepairAsync();
        Cluster.Repair();
    }

    private void RepairBridges()
    {
        foreach (var network in Networks.Bridges.Where(network => !_links.HasBridge(network)).ToList())
        {
            LogRepairing(_logger, network.Link.Name);
            network.Link = _links.EnsureBridge(network.Record, network.Settings);
            foreach (var endpoint in Sandboxes.EndpointsOn(network.Id))
            {
                _endpoints.TryReattach(endpoint);
            }
        }
    }
}

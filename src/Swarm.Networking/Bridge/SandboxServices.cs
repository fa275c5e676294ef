using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Nftables;
using Swarm.Networking.Overlay;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Keeps the rules inside container namespaces equal to the tables of the overlay networks: virtual IPs of services,
/// the return path of connections to published ports, and the filter of the ingress network.
/// </summary>
internal sealed partial class SandboxServices(
    LiveNetworks networks,
    SandboxStore sandboxes,
    ClusterTables tables,
    ConditionBoard conditions,
    ILogger logger
) : IDisposable
{
    private readonly RuleSockets _sockets = new();

    /// <summary>
    /// The rules of the last new container, cached because the next one is likely to be on the same networks.
    /// </summary>
    private (List<NetworkTable> Tables, RuleBatch Rules)? _lastRules;

    /// <summary>The ports that the filter of each container on the ingress network has open.</summary>
    private readonly Dictionary<string, ImmutableArray<PortConfig>> _openPorts = [];

    /// <summary>Containers whose rules could not be reloaded.</summary>
    private readonly HashSet<string> _outdated = [];

    /// <param name="Rules">Changes the virtual IPs; `null` on the ingress network, which has none.</param>
    private sealed record TableChange(NetworkTable? Before, NetworkTable Now, RuleBatch? Rules);

    /// <summary>
    /// Applies the differences between tables in every container. Reloads all rules of a container where that fails.
    /// </summary>
    public void Update(ImmutableDictionary<string, NetworkTable> before, ImmutableDictionary<string, NetworkTable> now)
    {
        var changes = new Dictionary<string, TableChange>();
        foreach (var (id, table) in now)
        {
            var old = before.GetValueOrDefault(id);
            if (!ReferenceEquals(table, old))
            {
                changes[id] = new TableChange(old, table, table.Network.Ingress ? null : ServiceRules.Change(old, table));
            }
        }

        var outdated = new HashSet<string>();
        UpdateVirtualIps(changes, OnFailure);
        foreach (var change in changes.Values.Where(change => change.Rules is null))
        {
            UpdateReturnPaths(change, OnFailure);
            outdated.UnionWith(WithOtherPorts(change.Now));
            var becomesEncrypted = change is { Before.Keys: null, Now.Keys: not null };
            outdated.UnionWith(becomesEncrypted ? sandboxes.On(change.Now.Network.Id).Select(sandbox => sandbox.ContainerId) : []);
        }

        foreach (var id in outdated)
        {
            TryReload(sandboxes.All[id]);
        }

        void OnFailure(string containerId, IOException error)
        {
            LogReloading(logger, containerId, error.Message);
            outdated.Add(containerId);
        }
    }

    /// <summary>Reloads the rules of a container if it joined or left an overlay network.</summary>
    /// <param name="before">`null` if the container is new.</param>
    public void Follow(ContainerSandbox? before, ContainerSandbox sandbox)
    {
        var usesOverlay = OverlayEndpointsOf(sandbox).Any() || (before is not null && OverlayEndpointsOf(before).Any());
        if (usesOverlay && (before is null || !before.Endpoints.SequenceEqual(sandbox.Endpoints)))
        {
            Reload(sandbox);
        }
    }

    /// <summary>Reloads the rules of a container of an earlier run.</summary>
    public void Restore(ContainerSandbox sandbox)
    {
        if (OverlayEndpointsOf(sandbox).Any())
        {
            TryReload(sandbox);
        }
    }

    /// <summary>Closes the container's netlink socket, which would keep its namespace alive. Idempotent.</summary>
    public void Close(string containerId)
    {
        _sockets.Close(containerId);
        _openPorts.Remove(containerId);
        _outdated.Remove(containerId);
        conditions.Clear("service rules", containerId);
    }

    /// <summary>Reloads the rules that are out of date.</summary>
    public void Retry()
    {
        foreach (var sandbox in _outdated.Select(sandboxes.All.GetValueOrDefault).OfType<ContainerSandbox>().ToList())
        {
            TryReload(sandbox);
        }
    }

    /// <summary>Returns a line for each difference between the rules in a container and the tables.</summary>
    public IEnumerable<string> Check(ContainerSandbox sandbox)
    {
        var wanted = ServiceTablesOf(sandbox);
        using var ns = NetworkNamespace.Open(sandboxes.NamespacePath(sandbox.ContainerId));
        return ns.Run(() => ServiceRules.Faults(wanted)).Select(fault => $"container {sandbox.Name}: {fault}");
    }

    public void Dispose() => _sockets.Dispose();

    private void UpdateVirtualIps(Dictionary<string, TableChange> changes, Action<string, IOException> onFailure)
    {
        var paths = sandboxes
            .All.Values.Where(sandbox => RulesFor(sandbox).Any(rules => !rules.IsEmpty))
            .ToDictionary(sandbox => sandbox.ContainerId, sandbox => sandboxes.NamespacePath(sandbox.ContainerId));
        _sockets.Apply(paths, id => RulesFor(sandboxes.All[id]), "change service rules", onFailure);

        IEnumerable<RuleBatch> RulesFor(ContainerSandbox sandbox) =>
            sandbox.Endpoints.Select(endpoint => changes.GetValueOrDefault(endpoint.NetworkId)?.Rules).OfType<RuleBatch>();
    }

    /// <summary>Returns the containers whose filter is outdated. One that has left the table keeps its filter while it stops.</summary>
    private IEnumerable<string> WithOtherPorts(NetworkTable ingress)
    {
        var members = sandboxes.On(ingress.Network.Id).ToList();
        var open = members.Count > 0 ? IngressFilter.OpenPorts(ingress) : [];
        return members
            .Where(sandbox =>
                PortsOf(sandbox.On(ingress.Network.Id)!, open) is { IsEmpty: false } ports
                && !ports.SequenceEqual(_openPorts.GetValueOrDefault(sandbox.ContainerId, []))
            )
            .Select(sandbox => sandbox.ContainerId);
    }

    private static ImmutableArray<PortConfig> PortsOf(BridgeEndpoint endpoint, Dictionary<IPAddress, ImmutableArray<PortConfig>> open) =>
        open.GetValueOrDefault(endpoint.Address ?? endpoint.Address6!, []);

    private void UpdateReturnPaths(TableChange change, Action<string, IOException> onFailure)
    {
        if (change.Before is not { } before || !ReturnPath.Differs(before, change.Now))
        {
            return;
        }

        var networkId = change.Now.Network.Id;
        var members = sandboxes.On(networkId).ToDictionary(sandbox => sandboxes.NamespacePath(sandbox.ContainerId));
        NetworkNamespace.RunInEach(
            members.Keys,
            path => ReturnPath.Change(members[path].On(networkId)!, before, change.Now),
            (path, error) => onFailure(members[path].ContainerId, error)
        );
    }

    /// <summary>
    /// Reloads the rules of a running container. A failure is reported and does not affect other containers.
    /// </summary>
    private void TryReload(ContainerSandbox sandbox)
    {
        try
        {
            Reload(sandbox);
            _outdated.Remove(sandbox.ContainerId);
            conditions.Clear("service rules", sandbox.ContainerId);
        }
        catch (Exception error) when (error is IOException or NetworkFault)
        {
            if (_outdated.Add(sandbox.ContainerId))
            {
                LogOutdated(logger, sandbox.ContainerId, error.Message);
            }

            var message = $"container {sandbox.Name} may not reach its services: {error.Message}";
            conditions.Raise(Condition.Failure("service rules", sandbox.ContainerId, message, "restart the container"));
        }
    }

    /// <summary>Replaces all rules in a container.</summary>
    private void Reload(ContainerSandbox sandbox)
    {
        var served = ServiceTablesOf(sandbox);
        if (_lastRules is not { } last || !last.Tables.SequenceEqual(served, ReferenceEqualityComparer.Instance))
        {
            last = (served, ServiceRules.Whole(served));
            _lastRules = last;
        }

        var ingress = OverlayEndpointsOf(sandbox).FirstOrDefault(endpoint => tables.Find(endpoint.NetworkId)?.Network.Ingress == true);
        IPAddress?[] gatewayAddresses =
        [
            networks.GatewayOf(sandbox, ipv6: false)?.Address,
            networks.GatewayOf(sandbox, ipv6: true)?.Address6,
        ];
        using var ns = NetworkNamespace.Open(sandboxes.NamespacePath(sandbox.ContainerId));
        ns.Run(() =>
        {
            last.Rules.Apply(_sockets.Open(sandbox.ContainerId), "load service rules");
            HalfClosed.KeepLonger();
            if (ingress is not null)
            {
                var table = tables.All[ingress.NetworkId];
                ReturnPath.Create(ingress, [.. gatewayAddresses.OfType<IPAddress>()], table);
                var ports = PortsOf(ingress, IngressFilter.OpenPorts(table));
                IngressFilter.Create(ingress.LinkName, ports);
                _openPorts[sandbox.ContainerId] = ports;
            }
        });
    }

    /// <summary>Returns the tables of the networks whose services the container reaches by virtual IPs.</summary>
    private List<NetworkTable> ServiceTablesOf(ContainerSandbox sandbox) =>
        [
            .. OverlayEndpointsOf(sandbox)
                .Select(endpoint => tables.Find(endpoint.NetworkId))
                .OfType<NetworkTable>()
                .Where(table => !table.Network.Ingress),
        ];

    private IEnumerable<BridgeEndpoint> OverlayEndpointsOf(ContainerSandbox sandbox) =>
        sandbox.Endpoints.Where(endpoint => networks.Records.GetValueOrDefault(endpoint.NetworkId)?.IsOverlay == true);
}

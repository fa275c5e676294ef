using Microsoft.Extensions.Logging;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Publishes the ports of the cluster's services on this node, as long as it is on the ingress network.
/// </summary>
internal sealed partial class ServiceIngress(
    BridgeOptions options,
    LiveNetworks networks,
    ClusterTables tables,
    OverlayLinks overlays,
    Ingress ingress,
    ILogger logger
)
{
    private string? _networkId;
    private string? _failure;

    /// <summary>
    /// Publishes the service ports listed in the ingress network's table. The network's links must exist.
    /// </summary>
    /// <returns>The fault that prevented it, or `null`.</returns>
    public NetworkFault? Update()
    {
        if (!options.ManagesFirewall || tables.Ingress is not { } table || overlays.Find(table.Network.Id) is null)
        {
            return null;
        }

        _networkId = table.Network.Id;
        var localSubnets = networks.Bridges.SelectMany(network => network.Record.Pools).Select(pool => pool.Subnet).ToList();
        try
        {
            ingress.Apply(tables.NodeId, table, localSubnets);
            SetFailure(null);
            return null;
        }
        catch (IOException error)
        {
            if (_failure is null)
            {
                LogNotPublished(logger, error.Message);
            }

            var fault = new NetworkFault(NetworkFaultKind.Refused, $"cannot publish service ports on this node: {error.Message}", error);
            SetFailure(fault.Message);
            return fault;
        }
    }

    /// <inheritdoc cref="Ingress.Adopt"/>
    public void Adopt()
    {
        if (tables.Ingress is { } table)
        {
            ingress.Adopt(tables.NodeId, table);
        }
    }

    /// <summary>Publishes the ports that failed or were taken, and keeps the routing rules in front of those of other programs.</summary>
    public void Check()
    {
        if (ingress.ForgetLostRoutes() || _failure is not null || ingress.HasRefusedPorts)
        {
            Update();
        }

        ingress.KeepRouting();
    }

    /// <summary>Restores what another program removed.</summary>
    /// <returns>True if the veth is missing. <see cref="Update"/> creates it again.</returns>
    public bool Repair() => ingress.Repair();

    /// <summary>Withdraws all ports if the network is the ingress network.</summary>
    public void Leave(string networkId)
    {
        if (_networkId == networkId)
        {
            Remove();
        }
    }

    /// <summary>Withdraws all ports, also those of an earlier run.</summary>
    public void Remove()
    {
        ingress.Remove();
        _networkId = null;
        SetFailure(null);
    }

    private void SetFailure(string? message)
    {
        _failure = message;
        options.Conditions.Replace(
            "ingress",
            message is null ? [] : [Model.Condition.Failure("ingress", "", message, "remove the cause; the node keeps trying")]
        );
    }
}

using System.Net;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Images;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.Metrics;

/// <summary>GET /metrics/targets: the nodes that serve metrics, in the format of Prometheus' HTTP service discovery.</summary>
internal static class TargetsEndpoint
{
    internal static void Map(IEndpointRouteBuilder routes, INodeLifecycle node) => routes.MapGet("/metrics/targets", context =>
        {
            // After an error, Prometheus keeps the targets that it knows. An empty list would remove them.
            var store = node.Store ?? throw new EngineException(503, ManagerAccess.NoManagerText(node.State));
            return context.WriteJsonAsync(Groups(store.View, node.State.NodeId), TargetsJson.Default.IReadOnlyListTargetGroup);
        });

    /// <summary>Nodes that are down stay in the list, so that Prometheus reports them as down.</summary>
    internal static IReadOnlyList<TargetGroup> Groups(StoreView view, string ownId) =>
        [
            .. view
                .Nodes.Select(node => (Node: node, Address: AddressOf(node, ownId)))
                .Where(one => one.Address is not null)
                .Select(one => new TargetGroup([one.Address!.ToString()], LabelsOf(one.Node))),
        ];

    private static IPEndPoint? AddressOf(Node node, string ownId)
    {
        // A client that has reached this node on its loopback address cannot reach that of another node.
        if (
            !IPEndPoint.TryParse(node.Description.MetricsAddress, out var listens)
            || (IPAddress.IsLoopback(listens.Address) && node.Id != ownId)
        )
        {
            return null;
        }

        if (!listens.Address.Equals(IPAddress.Any) && !listens.Address.Equals(IPAddress.IPv6Any))
        {
            return listens;
        }

        return IPAddress.TryParse(node.Status.Address, out var address) ? new IPEndPoint(address, listens.Port) : null;
    }

    private static Dictionary<string, string> LabelsOf(Node node) =>
        new()
        {
            ["node"] = node.Description.Hostname,
            ["__meta_swarm_node_id"] = node.Id,
            ["__meta_swarm_node_role"] = node.Role.ToString().ToLowerInvariant(),
            ["__meta_swarm_node_availability"] = node.Spec.Availability.ToString().ToLowerInvariant(),
        };
}

internal sealed record TargetGroup(IReadOnlyList<string> Targets, Dictionary<string, string> Labels);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(IReadOnlyList<TargetGroup>))]
internal sealed partial class TargetsJson : JsonSerializerContext;

using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api;
using Swarm.Api.Http;
using Swarm.Manager.Operations.Checkups;
using Swarm.Networking.Sandboxes;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>An extension of Docker's API. A manager checks all nodes, and any other engine checks its own machine.</summary>
public static class CheckupEndpoint
{
    public const string Path = "/system/checkup";

    public static void Map(IEndpointRouteBuilder routes, INodeLifecycle node, NodeCheckup own) =>
        routes.MapGet(Path, context => RunAsync(context, node, own));

    private static async Task RunAsync(HttpContext context, INodeLifecycle node, NodeCheckup own)
    {
        IReadOnlyList<NodeFindings> nodes;
        if (node.Tasks is { } cluster)
        {
            nodes = await cluster.Checkup.RunAsync(context.RequestAborted);
        }
        else
        {
            var state = node.State;
            var managers = state.RemoteManagers.Select(manager => new CheckupPeer { Name = manager.Address, Address = manager.Address });
            var response = await own.RunAsync(new CheckupRequest { Peers = [.. managers] }, context.RequestAborted);
            nodes = [new(Environment.MachineName, [.. response.Findings, Finding.Ok("version", response.Version), Membership(state)])];
        }

        if (NodeEnvironment.Current is not null)
        {
            nodes = [.. nodes.Select(LabAdvice.For)];
        }

        await context.WriteJsonAsync(nodes, CheckupJson.Default.IReadOnlyListNodeFindings);
    }

    private static Finding Membership(NodeSwarmState state) =>
        state.LocalState switch
        {
            LocalNodeState.Inactive => Finding.Ok("cluster", "this node is not in a cluster"),
            LocalNodeState.Active when state.Error.Length > 0 => Finding.Failure("cluster", state.Error, "run swarm doctor on a manager"),
            LocalNodeState.Active => Finding.Ok("cluster", "this node is a member; run swarm doctor on a manager to check all nodes"),
            LocalNodeState.Locked => Finding.Failure("cluster", "this manager is locked", "swarm unlock"),
            _ => Finding.Failure("cluster", $"not connected {state.Error}".TrimEnd(), "read the daemon's log: journalctl -u swarm"),
        };
}

[JsonSourceGenerationOptions(UseStringEnumConverter = true)]
[JsonSerializable(typeof(IReadOnlyList<NodeFindings>))]
public sealed partial class CheckupJson : JsonSerializerContext;

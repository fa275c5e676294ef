using System.Collections.Immutable;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Decides what a node's request for a session changes in its record.</summary>
internal static class Registration
{
    /// <summary>Marks the node as ready. Its role comes from the record, not from a certificate that may be older.</summary>
    internal static Node Accepted(StoreView view, Node node, SessionRequest request) =>
        Described(node, request) with
        {
            Status = new NodeStatus
            {
                State = request.IsShuttingDown ? NodeState.Disconnected : NodeState.Ready,
                Message = request.IsShuttingDown ? "the machine is shutting down" : "",
                Address = HostOf(request.Address),
                RpcAddress = request.Address,
                DataPathAddress = request.DataPathAddress,
                Conditions = Checked(request.Conditions),
                Since = node.Status.State == NodeState.Down ? view.Now : node.Status.Since,
                IsFlapping = node.Status.IsFlapping && !HadOnlyToReconnect(view, node),
                WasAwaited = node.Status.State == NodeState.Down ? node.Status.IsAwaited : node.Status.WasAwaited,
                EndedContainers = EndedContainers(view, node, request),
            },
        };

    /// <summary>A worker chooses its host name, and many commands print it.</summary>
    internal static Node Described(Node node, SessionRequest request) =>
        node with
        {
            Description = request.Description with { Hostname = TerminalText.Printable(request.Description.Hostname) },
        };

    /// <summary>A worker chooses the number and the texts of its conditions.</summary>
    internal static ImmutableArray<Condition> Checked(ImmutableArray<Condition> reported) =>
        reported.IsDefault ? [] : [.. reported.OfType<Condition>().Take(Condition.MaxPerNode).Select(condition => condition.Printable())];

    private static bool HadOnlyToReconnect(StoreView view, Node node) =>
        node.Status.State == NodeState.Down && view.Now - node.Status.Since < NodeHealth.ReconnectTime;

    /// <summary>These are stored with the node's return, so that no decision in between takes a dead task for a live one.</summary>
    private static ImmutableArray<string> EndedContainers(StoreView view, Node node, SessionRequest request)
    {
        var believed = view.TasksOnNode(node.Id)
            .Where(task => task is { Status.State: TaskState.Starting or TaskState.Running, Spec.Attached: null })
            .Select(task => task.Status.Container?.ContainerId)
            .OfType<string>();
        return request.RunningContainers is { } running ? [.. believed.Except(running)] : [];
    }

    private static string HostOf(string address)
    {
        var colon = address.LastIndexOf(':');
        return (colon < 0 ? address : address[..colon]).Trim('[', ']');
    }
}

using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Accepts nodes on which the task's host-mode ports are free.</summary>
internal sealed class HostPortFilter : INodeFilter
{
    public NodeRefusals Refusal => NodeRefusals.HostPort;

    public bool AppliesTo(TaskNeeds needs) => !needs.Task.Status.HostPorts.IsDefaultOrEmpty;

    public bool Accepts(TaskNeeds needs, NodeInfo node) => !needs.Task.Status.HostPorts.Any(node.HoldsPort);

    public string Explain(int nodes) =>
        nodes == 1 ? "host-mode port already in use on 1 node" : $"host-mode port already in use on {nodes} nodes";

    public IEnumerable<Lack> LacksOf(TaskNeeds needs, NodeInfo node) =>
        needs.Task.Status.HostPorts.Where(node.HoldsPort).Select(port => LackOf(needs.Task, node, port));

    private static Lack LackOf(SwarmTask task, NodeInfo node, PortConfig port)
    {
        var user = node.Tasks.FirstOrDefault(other => other.Status.HostPorts.Any(IsSame));
        var holder = user ?? node.Holds.First(hold => hold.Room.HostPorts.Any(IsSame)).Task;
        var name = $"{port.PublishedPort}/{port.Protocol.ToString().ToLowerInvariant()}";

        // The replicas of one service would meet on any other port too.
        var advice = holder.ServiceId == task.ServiceId ? $"publish {name} without mode=host" : $"publish a free port in place of {name}";
        var use = user is null ? "held for" : "used by";
        return new($"host port {name} is {use} service {holder.ServiceName}", [new Remedy(RemedyKind.ChangePort, advice)]);

        bool IsSame(PortConfig other) => (other.Protocol, other.PublishedPort) == (port.Protocol, port.PublishedPort);
    }
}

using Swarm.Manager.Features.Rebalancing;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Finds the services that the loss of a node or a zone would hurt more than it must.</summary>
internal sealed class PlacementRisks(StoreView view)
{
    private const string Topic = "placement";

    private readonly Dictionary<string, NodeInfo> _nodes = RebalancePlan.NodesOf(view);

    internal List<Finding> Find()
    {
        List<Replicas> all =
        [
            .. from service in view.Services.OrderBy(service => service.UniqueName, StringComparer.Ordinal)
            where service is { PendingDelete: false, Spec.Mode: ServiceMode.Replicated }
            let tasks = view.TasksOfService(service.Id).Where(task => NodeHealth.Stays(task, view.Nodes.Find(task.NodeId)))
            select new Replicas(service, [.. tasks.DistinctBy(task => task.Slot)]),
        ];
        return [.. WithoutMargin(all), .. all.Select(replicas => EmptyZones(replicas) ?? Crowded(replicas)).OfType<Finding>()];
    }

    /// <summary>First replicas get room before all others, so the scheduler need only be asked about those.</summary>
    private List<Finding> WithoutMargin(List<Replicas> all)
    {
        var table = new Lazy<NodeTable>(() => new TableFollower(view).Table);
        return
        [
            .. from replicas in all
            where replicas.AreOnOneNode && FailsOver(replicas.Tasks[0])
            group ReplacementOf(replicas.Tasks[0]) by replicas.Tasks[0].NodeId into lost
            let node = _nodes[lost.Key].Node
            from task in UnplacedWithout(node, lost, table.Value)
            select Finding.Warning(
                Topic,
                $"service {task.ServiceName} would have no task if node {node.Description.Hostname} were lost: no other node has room",
                "add a node, or lower reservations or replicas; swarm top shows what is reserved"
            ),
        ];
    }

    /// <summary>Leaves out the tasks that wait already, because the loss of a node gives them no room.</summary>
    private IEnumerable<SwarmTask> UnplacedWithout(Node node, IEnumerable<SwarmTask> replacements, NodeTable table)
    {
        table.Set(node with { Status = new() { State = NodeState.Down } });
        var plan = Planner.Plan(new(view, view.Now, table, WaitingGroup.Of(replacements)), int.MaxValue);
        table.Set(node);
        return from wait in plan.Decisions.OfType<Decision.Wait>()
            where wait.Reason.Obstacle != TaskObstacle.Dependency
            orderby wait.Task.ServiceName
            select wait.Task;
    }

    /// <summary>Returns whether the task needs room, and needs nothing else, to run on another node.</summary>
    private bool FailsOver(SwarmTask task)
    {
        var volumes = new VolumeMap(view);
        var waitsForData =
            view.Cluster?.WaitsForVolumes == true && (!volumes.Of(task).All(volumes.FailsOver) || BindHome.Of(view, task) is not null);
        return KeptPlaces.NeedsRoom(task) && !waitsForData && NodesFor(task).Any(node => node.Id != task.NodeId);
    }

    /// <summary>The data does not follow it, so it has neither mounts nor the slot under which volumes are recorded.</summary>
    private SwarmTask ReplacementOf(SwarmTask task) =>
        RebalancePlan.NextOf(view, view.Services.Find(task.ServiceId)!) with
        {
            Id = task.Id,
            Spec = task.Spec with { Container = task.Spec.Container with { Mounts = [] } },
        };

    /// <summary>The zones are the values of the service's first preference.</summary>
    private Finding? EmptyZones(Replicas replicas)
    {
        if (replicas.Service.Spec.Task.Placement.SpreadOver is not [var preference, ..])
        {
            return null;
        }

        var used = replicas.Tasks.Select(task => ZoneOf(_nodes[task.NodeId])).ToHashSet();
        if (used.Count == replicas.Tasks.Count)
        {
            return null;
        }

        var empty = NodesFor(RebalancePlan.NextOf(view, replicas.Service)).Select(ZoneOf).Except([.. used, ""]).ToList();
        if (empty.Count == 0)
        {
            return null;
        }

        var name = replicas.Service.UniqueName;
        var advice = replicas switch
        {
            _ when FillsZone(withVolumes: false) => $"spread it: swarm rebalance {name}",
            _ when FillsZone(withVolumes: true) => $"spread it with its data: swarm rebalance --volumes {name}",
            _ => $"none of its tasks can move there now; make room there, and run swarm rebalance {name}",
        };
        var zones = TerminalText.Printable($"{preference} is {string.Join(" or ", empty.Order(StringComparer.Ordinal))}");
        return Finding.Warning(Topic, $"service {name} has no task where {zones}, but several in another zone", advice);

        string ZoneOf(NodeInfo node) => NodeBranches.ValueOf(preference, node.Node);

        bool FillsZone(bool withVolumes) => FirstMoveOf(replicas, withVolumes) is { } move && !used.Contains(ZoneOf(_nodes[move.ToNodeId]));
    }

    private Finding? Crowded(Replicas replicas)
    {
        if (replicas is not { AreOnOneNode: true, Tasks.Count: > 1 } || FirstMoveOf(replicas, withVolumes: false) is not { } move)
        {
            return null;
        }

        var (name, node) = (replicas.Service.UniqueName, _nodes[move.Task.NodeId].Node.Description.Hostname);
        return Finding.Warning(Topic, $"all replicas of service {name} run on node {node}", $"spread them: swarm rebalance {name}");
    }

    private TaskMove? FirstMoveOf(Replicas replicas, bool withVolumes)
    {
        var movable = replicas.Tasks.Where(task => RebalancePlan.IsMovable(view, task, withVolumes));
        return RebalancePlan.Moves(RebalancePlan.NextOf(view, replicas.Service), movable, _nodes, view.Now).FirstOrDefault();
    }

    /// <summary>Returns the nodes that would take the task if they had room.</summary>
    private IEnumerable<NodeInfo> NodesFor(SwarmTask task) =>
        _nodes.Values.Where(new FilterPipeline(new(task), filter => filter is not (ResourceFilter or HostPortFilter)).Accepts);

    private sealed record Replicas(Service Service, List<SwarmTask> Tasks)
    {
        internal bool AreOnOneNode => Tasks.DistinctBy(task => task.NodeId).Count() == 1;
    }
}

using Swarm.Manager.Allocation;
using Swarm.Manager.Dispatch;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>
/// Laws 7 and 8: no address or port is allocated twice, and no new connections are sent to a task that is being
/// stopped.
/// </summary>
internal sealed class NetworkLaws(SimulatedCluster world)
{
    /// <summary>
    /// How long a machine may be outdated after a fault, and how long new connections may still reach a stopping task.
    /// </summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, string> _holders = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> _stoppedAt = new(StringComparer.Ordinal);

    /// <summary>When each node's record was last Down. The leader does not wait for such nodes.</summary>
    private readonly Dictionary<string, TimeSpan> _downAt = new(StringComparer.Ordinal);

    internal IEnumerable<string> OnChange(StoreChange change)
    {
        foreach (var key in Held(change.Old))
        {
            if (_holders.GetValueOrDefault(key) == change.Object.Id)
            {
                _holders.Remove(key);
            }
        }

        foreach (var key in Held(change.New))
        {
            if (!_holders.TryAdd(key, change.Object.Id))
            {
                yield return $"{key} is used by {_holders[key]} and by {change.Object.Id}";
            }
        }

        if (change.Old is Service old && change.New is Service now)
        {
            foreach (var vip in old.Endpoint.VirtualIps)
            {
                if (
                    now.Endpoint.VirtualIps.FirstOrDefault(one => one.NetworkId == vip.NetworkId) is { } other
                    && other.Address != vip.Address
                )
                {
                    yield return $"service {now.Id} changed its address on {vip.NetworkId} from {vip.Address} to {other.Address}";
                }
            }
        }

        if (
            change.New is SwarmTask { Status.State: >= TaskState.Pending and <= TaskState.Running } task
            && task.Spec.Networks.FirstOrDefault(network =>
                task.Networks.All(place => place.NetworkId != network.Target || place.Addresses.IsEmpty)
            )
                is { } missing
        )
        {
            yield return $"task {task.Id} is {task.Status.State} without an address on {missing.Target}";
        }

        if (change is { Old: Node { Status.State: NodeState.Down } } or { New: Node { Status.State: NodeState.Down } })
        {
            _downAt[change.Object.Id] = world.Time.Elapsed;
        }

        if (
            change.New is SwarmTask { DesiredState: > TaskState.Running } leaving
            && change.Old is SwarmTask { DesiredState: <= TaskState.Running }
        )
        {
            _stoppedAt[leaving.Id] = world.Time.Elapsed;
        }
    }

    /// <summary>Called before the node receives the message.</summary>
    internal IEnumerable<string> OnMessage(Assignments assignments) =>
        from stopping in assignments.Tasks
        where
            stopping.DesiredState > TaskState.Running
            && stopping.Status.State == TaskState.Running
            && _stoppedAt.TryGetValue(stopping.Id, out var at)
            && world.Time.Elapsed - at < Bound
        from machine in world.Machines
        where machine.IsHealthy(Grace) && !IsOrWasJustDown(machine.Id)
        from table in machine.Networks.Tables.Values
        where table.Endpoints.TryGetValue(stopping.Id, out var endpoint) && endpoint.IsServing && HasSenders(machine.Id, table.Network)
        select $"task {stopping.Id} must stop while {machine.Id} still sends to it on {table.Network.Id}";

    /// <summary>
    /// Returns whether a node still has tasks that could use the network. Otherwise the network only remains to be
    /// removed there.
    /// </summary>
    private bool HasSenders(string nodeId, Network network) =>
        network.Ingress
        || world
            .Store.View.TasksOnNode(nodeId)
            .Any(task =>
                task.Status.State is >= TaskState.Assigned and <= TaskState.Running
                && task.Networks.Any(place => place.NetworkId == network.Id)
            );

    private bool IsOrWasJustDown(string nodeId) =>
        world.Store.View.Nodes.Find(nodeId)?.Status.State == NodeState.Down
        || (_downAt.TryGetValue(nodeId, out var at) && world.Time.Elapsed - at < Bound);

    /// <summary>
    /// Returns the addresses that an idle cluster wastes, and the differences between its store and the machines' network tables.
    /// </summary>
    internal static IEnumerable<string> Differences(SimulatedCluster world)
    {
        foreach (var task in world.Store.View.Tasks.Where(task => HasNeverFoundNode(task) && Keys(task.Networks).Any()))
        {
            yield return $"task {task.Id} has an address, although no node can take it";
        }

        using var tables = new NetworkTables(world.Store);
        var wanted = tables.Take().ByNetwork;
        foreach (var machine in world.Machines)
        {
            var parts = wanted.Where(one => one.Value.Peers.ContainsKey(machine.Id)).ToDictionary();
            foreach (var id in machine.Networks.Tables.Keys.Except(parts.Keys))
            {
                yield return $"{machine.Id} still has network {id}";
            }

            foreach (var (id, table) in parts)
            {
                if (
                    machine.Networks.Tables.GetValueOrDefault(id) is not { } has
                    || !Codec.AreEqual(has with { Index = 0 }, table with { Index = 0 })
                )
                {
                    yield return $"{machine.Id} has an outdated table of network {id}";
                }
            }
        }
    }

    /// <summary>Returns whether the task reports that its network has no free address, and this is true.</summary>
    internal static bool WaitsForAddress(StoreView view, SwarmTask task) =>
        task.Status.State == TaskState.New
        && task.Status.Error.StartsWith("waiting for a free address", StringComparison.Ordinal)
        && view.Networks.Any(network =>
            task.Status.Error.Contains($"network {network.Annotations.Name} ", StringComparison.Ordinal) && Free(view, network) == 0
        );

    /// <summary>Returns whether the service's update names a full network, which one of its old tasks would have to join.</summary>
    internal static bool CannotJoin(StoreView view, Service service) =>
        view.Networks.Any(network =>
            service.UpdateStatus!.Message.Contains($"network {network.Annotations.Name} ", StringComparison.Ordinal)
            && Free(view, network) == 0
            && view.TasksOfService(service.Id)
                .Any(task => task.Status.State == TaskState.Running && task.Networks.All(one => one.NetworkId != network.Id))
        );

    private static bool HasNeverFoundNode(SwarmTask task) =>
        task is { DesiredState: <= TaskState.Running, Status.Obstacle: TaskObstacle.NoNode, SlotHadNode: false };

    private static int Free(StoreView view, Network network) =>
        (1 << (32 - int.Parse(network.Pools[0].Subnet.Split('/')[1])))
        - 3
        - view.Tasks.Cast<IStoreObject>()
            .Concat(view.Services)
            .SelectMany(Held)
            .Concat(view.Tasks.Where(AddressClaims.AwaitsReplacement).SelectMany(task => Keys(task.Networks)))
            .Count(key => key.StartsWith(network.Id + " ", StringComparison.Ordinal));

    private static IEnumerable<string> Held(IStoreObject? record) =>
        record switch
        {
            SwarmTask task when !task.Status.State.IsTerminal() => Keys(task.Networks),
            Node node => Keys(node.Networks),
            Service service => service
                .Endpoint.VirtualIps.Select(one => $"{one.NetworkId} {one.Address}")
                .Concat(
                    service
                        .Endpoint.Ports.Where(port => port.PublishMode == PublishMode.Ingress)
                        .Select(port => $"port {port.Protocol} {port.PublishedPort}")
                ),
            _ => [],
        };

    private static IEnumerable<string> Keys(IEnumerable<NetworkAttachment> places) =>
        places.SelectMany(place => place.Addresses.Select(address => $"{place.NetworkId} {address}"));
}

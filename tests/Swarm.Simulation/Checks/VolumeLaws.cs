using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Rpc.Volumes;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>Law 12: a task with a volume to itself finds every order that was acknowledged, and never runs twice.</summary>
public sealed class VolumeLaws(SimulatedCluster world)
{
    /// <summary>The tasks that had been assigned when an operator gave up their data. One that is cut off may still run.</summary>
    private readonly HashSet<string> _givenUp = [];

    /// <summary>The number of orders that the servers of each volume have taken.</summary>
    public SortedDictionary<string, long> Acknowledged { get; } = new(StringComparer.Ordinal);

    /// <summary>False for tests in which data is left behind on purpose.</summary>
    public bool AreEnforced { get; set; } = true;

    /// <summary>Only a replacement may lose orders, and only an operator's may leave a task running (law 33).</summary>
    internal void OnChange(StoreView view, StoreChange change)
    {
        if (
            change is { Old: ServiceVolume { Move: { Cause: VolumeMoveCause.Replacement } move }, New: ServiceVolume now }
            && now.PendingCopyId == move.CopyId
        )
        {
            Acknowledged[now.Name] = world
                .Machines.SelectMany(machine => machine.Volumes.Stored)
                .First(copy => copy.Id == move.CopyId)
                .Orders;
            if (move.Loss is null)
            {
                _givenUp.UnionWith(view.Tasks.Where(task => task.NodeId.Length > 0).Select(task => task.Id));
                _givenUp.UnionWith(world.Machines.SelectMany(machine => machine.Executor.All));
            }
        }
    }

    /// <summary>Lets a running container take an order, and returns the violations.</summary>
    internal IEnumerable<string> OnOrder(string nodeId, SwarmTask task)
    {
        foreach (var name in NamedVolume.Of(task).Select(volume => volume.Name).Where(_ => !_givenUp.Contains(task.Id)))
        {
            var copy = world.Machines.Single(machine => machine.Id == nodeId).Volumes.Mount(name);
            if (AreEnforced && copy.Orders != Acknowledged.GetValueOrDefault(name))
            {
                yield return $"{task.Name} on {nodeId} finds {copy.Orders} of {Acknowledged.GetValueOrDefault(name)} orders in {name}";
            }

            Acknowledged[name] = ++copy.Orders;
            var others = world
                .Machines.SelectMany(machine => machine.Executor.RunningTasks)
                .Where(other => other.Id != task.Id && !_givenUp.Contains(other.Id) && NamedVolume.IsMountedBy(other, name));
            foreach (var other in others.Where(other => AreEnforced && (other.ServiceName == task.ServiceName || other.NodeId != nodeId)))
            {
                yield return $"{task.Name} on {nodeId} and {other.Name} on {other.NodeId} use {name} at once";
            }
        }
    }

    /// <summary>Once faults stop, each volume has exactly one copy that containers can mount, and the store knows where.</summary>
    internal IEnumerable<string> Differences()
    {
        foreach (
            var volume in world.Store.View.Volumes.Where(volume => volume is not { Move: null, PendingCopyId: "", OutdatedNodeIds: [] })
        )
        {
            yield return $"volume {volume.Name} has not settled: {volume}";
        }

        foreach (var machine in world.Machines.Where(machine => machine.Volumes.Copies.Exists(copy => copy.State == CopyState.Incoming)))
        {
            yield return $"{machine.Id} still has an incoming copy";
        }

        foreach (var (name, orders) in Acknowledged.Where(_ => AreEnforced))
        {
            var holders = world.Machines.Where(machine => machine.Volumes.Live(name) is { Orders: > 0 }).ToList();
            var recorded = world.Store.View.Volumes.Where(volume => volume.Name == name).Select(volume => volume.NodeId).ToList();
            if (holders is not [var only] || only.Volumes.Live(name)!.Orders != orders || !recorded.SequenceEqual([only.Id]))
            {
                yield return $"volume {name} is on [{string.Join(' ', holders.Select(one => one.Id))}], "
                    + $"and recorded on [{string.Join(' ', recorded)}]";
            }
        }
    }
}

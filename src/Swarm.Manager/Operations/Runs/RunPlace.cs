using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Operations.Runs;

/// <summary>Where a command of `service run` finds the data of its service.</summary>
/// <param name="Node"><c>null</c> leaves the choice to the scheduler, which also locates volumes that have no record yet.</param>
internal sealed record RunPlace(ulong Slot, Node? Node)
{
    /// <param name="placement">That of the command, whose image may have other platforms than the service's.</param>
    /// <exception cref="ControlException">409: the data is out of reach, or its node is unknown.</exception>
    internal static RunPlace Of(StoreView view, Service service, Placement placement)
    {
        var filters = FilterPipeline.OfPlacement(VolumeMap.Prototype(service, 1));
        var allowed = view.Nodes.Where(node => filters.Accepts(new NodeInfo(node))).ToDictionary(node => node.Id);
        var latest = view.TasksOfService(service.Id)
            .Where(task => task.Status.Container is not null && allowed.ContainsKey(task.NodeId))
            .OrderByDescending(task => task.Status.IsUp && VolumeMap.IsActive(task) && NodeHealth.TakesTasks(allowed[task.NodeId]))
            .ThenBy(task => task.Slot)
            .ThenByDescending(task => task.Meta.CreatedAt)
            .FirstOrDefault();
        var map = new VolumeMap(view);
        var anonymous = AnonymousVolumes.KeptBy(map, service).FirstOrDefault();
        var slot = service.Spec.Mode.IsPerNode() ? 0 : anonymous?.Mount.Slot ?? latest?.Slot ?? 1;
        var model = VolumeMap.Prototype(service, slot);
        var last = allowed.GetValueOrDefault(latest?.NodeId ?? "") ?? BindHome.Of(view, model)?.Node;
        return new(slot, NodeOf(map, service.Spec, model, [.. allowed.Values], last, placement));
    }

    private static Node? NodeOf(VolumeMap map, ServiceSpec spec, SwarmTask model, List<Node> allowed, Node? last, Placement placement)
    {
        if (map.Of(model).FirstOrDefault(volume => volume.HasData()) is { } located)
        {
            return Reachable(map.View.Nodes.Find(located.NodeId), $"volume {located.Name}");
        }

        if (MountClass.AllOf(spec).Where(mount => IsOnNode(map.View, model, mount)).ToList() is [var bind, ..] binds)
        {
            var own = binds.Where(mount => mount.IsOwned).Select(mount => BindHome.KeyOf(model, mount.Source)).ToList();
            var home = allowed.Find(node => own.Exists(node.BindData.Contains))
                ?? last
                ?? allowed.Find(node => binds.Exists(mount => node.SharedBinds.Contains(BindHome.KeyOf(model, mount.Source))));
            if (home is not null)
            {
                return Reachable(home, bind.Source);
            }

            if (own.Count > 0 && allowed.Count > 1)
            {
                throw new ControlException(
                    409,
                    $"no task of {model.ServiceName} has shown which node has the data in {bind.Source}. "
                        + "Name it in the compose file, "
                        + $"or with swarm service update --constraint-add node.hostname==NODE {model.ServiceName}"
                );
            }
        }

        if (last is null || map.ClaimsOf(model).Any(claim => map.Find(model, claim.Name) is not { IsUnbound: true }))
        {
            return null;
        }

        if (NamedVolume.Of(model).FirstOrDefault() is { } shared)
        {
            return Reachable(last, $"volume {shared.Name}");
        }

        return NodeHealth.TakesTasks(last) && PlatformFilter.Accepts(placement, last) ? last : null;
    }

    private static bool IsOnNode(StoreView view, SwarmTask model, MountClass mount) =>
        mount is { HoldsData: true, Place: MountPlace.Path or MountPlace.Device }
        && !view.Nodes.Any(node => node.ServerData.Contains(BindHome.KeyOf(model, mount.Source)));

    /// <summary>Refuses also where the service itself would fail over, because the command would succeed on empty data.</summary>
    private static Node Reachable(Node? node, string data)
    {
        if (node is not null && NodeHealth.TakesTasks(node))
        {
            return node;
        }

        var name = node?.Description.Hostname;
        var place = node switch
        {
            null => "a node that was removed",
            { Status.State: not NodeState.Ready } => $"node {name}, which is not ready",
            _ => $"node {name}, which takes no tasks: swarm node update --availability active {name}",
        };
        throw new ControlException(409, $"the command needs {data} on {place}");
    }
}

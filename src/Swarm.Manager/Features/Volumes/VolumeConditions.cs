using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Volumes;

/// <summary>Finds the problems of the services' volumes in the store.</summary>
internal static class VolumeConditions
{
    internal const string Topic = "volume";

    internal static IEnumerable<Condition> Of(StoreView view)
    {
        var map = new VolumeMap(view);
        var used = view.Volumes.Where(volume => volume is { IsUnbound: false, NodeId.Length: > 0 } && map.UsersOf(volume).Any()).ToList();
        if (used.Count > 0 && view is { Cluster.WaitsForVolumes: false, Nodes.Count: > 1 })
        {
            yield return Condition.Warning(
                Topic,
                "",
                $"if a node is lost, its tasks start on another one without the data of their volumes, such as {used[0].Name}",
                "let them wait for their data: swarm volume policy wait"
            );
        }

        foreach (
            var condition in used.Select(volume => Of(map, volume))
                .OfType<Condition>()
                .OrderBy(one => one.IsWarning)
                .DistinctBy(one => one.Subject)
        )
        {
            yield return condition;
        }
    }

    private static Condition? Of(VolumeMap map, ServiceVolume volume)
    {
        var (name, node) = (volume.Name, map.NameOfNode(volume.NodeId));
        if (VolumeTexts.AbsenceOf(map.View.Nodes.Find(volume.NodeId)) is { } absence)
        {
            return Condition.Failure(
                Topic,
                name,
                $"the data of volume {name} is on node {node}, which {absence}",
                VolumeTexts.Recovery(map, volume)
            );
        }

        if (volume.Failure is { } failure)
        {
            return Condition.Failure(
                Topic,
                name,
                VolumeTexts.Failed(map, volume, failure),
                $"remove the cause; the data is still on node {node}"
            );
        }

        if (map.View.Nodes.Find(volume.NodeId)!.Spec.Availability == NodeAvailability.Drain)
        {
            var remedy = volume.Move is null
                ? $"keep the node; `swarm volume move {name} NODE` says why another cannot take it"
                : "keep the node until the move is done; `swarm volume ls --cluster` shows its progress";
            return Condition.Warning(Topic, name, $"node {node} is drained, but still has the data of volume {name}", remedy);
        }

        var diverged = volume
            .Others.Where(other => other.SetAsideAt is null)
            .Select(other => map.NameOfNode(other.NodeId))
            .Order()
            .ToList();
        if (diverged.Count == 0)
        {
            return null;
        }

        return Condition.Warning(
            Topic,
            name,
            $"volume {name} has diverged copies: service {map.UsersOf(volume).First().ServiceName} uses the one on node {node}, "
                + $"and there is another on {string.Join(", ", diverged)}",
            $"delete the other with `swarm volume discard {name} {diverged[0]}`, or use it with "
                + $"`swarm volume recover {name} --existing --node {diverged[0]}`"
        );
    }
}

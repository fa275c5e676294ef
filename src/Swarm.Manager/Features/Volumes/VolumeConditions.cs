using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes;

/// <summary>Finds the problems of the services' volumes in the store.</summary>
internal static class VolumeConditions
{
    internal const string Topic = "volume";

    internal static IEnumerable<Condition> Of(StoreView view)
    {
        var map = new VolumeMap(view);
        var used = view.Volumes.Where(volume => volume.HasData() && map.UsersOf(volume).Any()).ToList();
        if (view is { Cluster.WaitsForVolumes: false, Nodes.Count: > 1 } && used.Find(volume => !map.FailsOver(volume)) is { } exposed)
        {
            yield return Condition.Warning(
                Topic,
                "",
                $"if a node is lost, its tasks start on another one without the data of their volumes, such as {exposed.Name}",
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

        foreach (
            var left in view
                .Volumes.Where(volume => view.PhaseOf(volume) == VolumePhase.Ready && IsDrained(map, volume))
                .ExceptBy(used.Select(volume => volume.Name), volume => volume.Name)
        )
        {
            yield return Drained(
                map,
                left,
                $"no task owns it, so it does not move by itself; `swarm volume move {left.Name} NODE` moves it"
            );
        }
    }

    private static Condition? Of(VolumeMap map, ServiceVolume volume)
    {
        var (name, node) = (volume.Name, map.NameOfNode(volume.NodeId));
        if (volume.Doubt != VolumeDoubt.None)
        {
            return Condition.Failure(
                Topic,
                name,
                $"no task can start with volume {name}: {VolumeTexts.TroubleOf(map, volume)}",
                VolumeTexts.Recovery(map, volume)
            );
        }

        if (volume.Others.FirstOrDefault(other => other.IsLeftBehind) is { } left)
        {
            return LeftBehind(map, volume, left);
        }

        if (VolumeTexts.AbsenceOf(map.View.Nodes.Find(volume.NodeId)) is { } absence)
        {
            var message = $"the data of volume {name} is on node {node}, which {absence}";
            var isHarmless = map.IsUnwritten(volume) && map.FailsOver(volume);
            return isHarmless ? Diverged(map, volume) : Condition.Failure(Topic, name, message, VolumeTexts.Recovery(map, volume));
        }

        if (NodeHealth.IsSick(map.View.Nodes.Find(volume.NodeId)))
        {
            var message = $"the data of volume {name} is on node {node}, whose disk is full or has failed";
            return Condition.Failure(Topic, name, message, VolumeTexts.Recovery(map, volume));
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

        if (IsDrained(map, volume))
        {
            var remedy = volume.Move is null
                ? $"keep the node; `swarm volume move {name} NODE` says why another cannot take it"
                : "keep the node until the move is done; `swarm volume ls --cluster` shows its progress";
            return Drained(map, volume, remedy);
        }

        return Diverged(map, volume);
    }

    private static Condition? Diverged(VolumeMap map, ServiceVolume volume)
    {
        var (name, node) = (volume.Name, map.NameOfNode(volume.NodeId));
        var diverged = volume.Others.Where(other => other.HasDiverged).OrderByDescending(other => (other.Generation, other.Size)).ToList();
        if (diverged.Count == 0)
        {
            return null;
        }

        var copy = $"{map.NameOfNode(diverged[0].NodeId)} --copy {VolumeTexts.ShortId(diverged[0].CopyId)}";
        var kind = diverged.Exists(other => other.SetAsideAt is null) ? "has diverged copies" : "has earlier data that is set aside";
        return Condition.Warning(
            Topic,
            name,
            $"volume {name} {kind}: service {map.UsersOf(volume).First().ServiceName} uses the one on node {node}, "
                + $"and there is another on {VolumeTexts.Candidates(map, diverged)}",
            $"check that the service has the right data. If not, `swarm volume recover {name} --existing --node {copy}` switches "
                + $"to that copy and keeps both. If so, `swarm volume discard --force {name} {copy}` deletes it"
        );
    }

    private static Condition LeftBehind(VolumeMap map, ServiceVolume volume, OtherVolumeCopy left)
    {
        var (name, node) = (volume.Name, map.NameOfNode(left.NodeId));
        var copy = left.CopyId.Length > 0 ? $"{node} --copy {VolumeTexts.ShortId(left.CopyId)}" : node;
        return Condition.Failure(
            Topic,
            name,
            $"service {map.UsersOf(volume).First().ServiceName} has failed over without its data in "
                + $"{TerminalText.Printable(volume.Anonymous?.Target ?? name)}, which is on node {node}",
            $"when the node is up, return to that data with `swarm volume recover {name} --existing --node {copy}`, "
                + $"or delete it with `swarm volume discard --force {name} {copy}`. If the node is lost: `swarm node rm --force {node}`"
        );
    }

    private static bool IsDrained(VolumeMap map, ServiceVolume volume) =>
        map.View.Nodes.Find(volume.NodeId)!.Spec.Availability == NodeAvailability.Drain;

    private static Condition Drained(VolumeMap map, ServiceVolume volume, string remedy) =>
        Condition.Warning(
            Topic,
            volume.Name,
            $"node {map.NameOfNode(volume.NodeId)} is drained, but still has the data of volume {volume.Name}",
            remedy
        );
}

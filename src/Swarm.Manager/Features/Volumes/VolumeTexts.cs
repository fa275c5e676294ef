using Swarm.Manager.Loops;
using Swarm.Model;

namespace Swarm.Manager.Features.Volumes;

/// <summary>Says in the same words everywhere what is happening to a volume.</summary>
internal static class VolumeTexts
{
    /// <summary>`volume ls --cluster` shows all copies.</summary>
    private const int MaxCandidates = 3;

    /// <summary>Returns how a node is out of reach, such as "is down", or <c>null</c> if it is not.</summary>
    internal static string? AbsenceOf(Node? node) =>
        node?.Status.State switch
        {
            null => "was removed",
            NodeState.Down => "is down",
            NodeState.Disconnected => "is shutting down",
            _ => null,
        };

    /// <summary>Returns why no task can start on the data, or <c>null</c> if nothing is wrong with it.</summary>
    internal static string? TroubleOf(VolumeMap map, ServiceVolume volume)
    {
        var node = map.NameOfNode(volume.NodeId);
        return volume switch
        {
            { Doubt: VolumeDoubt.Ambiguous } => "several copies could be its data",
            { Doubt: VolumeDoubt.Outdated } => $"there is a later copy than the one that is recorded on node {node}",
            { Doubt: not VolumeDoubt.None, NodeId: "" } => "its data has not been found on any node",
            { NodeId: "" } => null,
            _ when AbsenceOf(map.View.Nodes.Find(volume.NodeId)) is { } absence => $"its node {node} {absence}",
            { Doubt: not VolumeDoubt.None } => $"its data is missing on node {node}",
            _ => null,
        };
    }

    /// <summary>Says how to go on. What keeps the most data comes first.</summary>
    internal static string Recovery(VolumeMap map, ServiceVolume volume)
    {
        var recover = $"`swarm volume recover {volume.Name}";
        List<string> ways = [];
        if (volume is { NodeId.Length: > 0, Doubt: not VolumeDoubt.Outdated })
        {
            ways.Add(
                map.View.Nodes.Find(volume.NodeId) switch
                {
                    var node when AbsenceOf(node) is not null => "bring the node back",
                    var node when NodeHealth.IsSick(node) => $"repair the disk, or try `swarm volume move {volume.Name} NODE`",
                    _ => "mount the disk that has it",
                }
            );
        }

        if (volume is { Doubt: not VolumeDoubt.Outdated, Standby: { TakenAt: { } taken } standby })
        {
            var first = AbsenceOf(map.View.Nodes.Find(standby.NodeId)) is null
                ? ""
                : $"bring node {map.NameOfNode(standby.NodeId)} back and ";
            ways.Add($"{first}continue from the standby of {map.View.TimeOfDay(taken):u} with {recover} --standby`");
        }

        if (!volume.Others.IsEmpty)
        {
            ways.Add($"choose a copy with {recover} --existing --node NODE`: {Candidates(map, volume.Others)}");
        }

        if (volume.Doubt is VolumeDoubt.None or VolumeDoubt.Missing)
        {
            ways.Add($"continue from a backup with `swarm restore LOCATION --volume {volume.Name} --replace`");
            ways.Add($"give up its data with {recover} --empty`");
        }

        // A node that has only lost its network still runs the task. That warning comes early, because a long text is cut.
        var mayRun = ways.Count > 1 && map.View.Nodes.Find(volume.NodeId)?.Status.State == NodeState.Down;
        return mayRun ? $"{ways[0]}, or make sure that it is off and {string.Join(", or ", ways.Skip(1))}" : string.Join(", or ", ways);
    }

    internal static string ShortId(string copyId) => string.Concat(copyId.Take(6));

    internal static string Candidates(VolumeMap map, IEnumerable<OtherVolumeCopy> copies) =>
        string.Join(
            ", ",
            copies
                .OrderBy(copy => (copy.SetAsideAt is not null, -copy.Generation))
                .Take(MaxCandidates)
                .Select(copy => map.NameOfNode(copy.NodeId) + Measures(copy))
        );

    internal static string Searching(VolumeMap map, string name, NodeCopies silent)
    {
        var node = map.NameOfNode(silent.NodeId);
        return $"looking for volume {name}: waiting for node {node}, which may have its data ({silent.Error}); "
            + $"let the managers reach the node, or go on without it: `swarm node update --availability drain {node}`";
    }

    internal static string Moving(VolumeMap map, ServiceVolume volume) =>
        $"waiting for volume {volume.Name} to move to node {map.NameOfNode(volume.Move?.TargetNodeId ?? volume.NodeId)}";

    internal static string Failed(VolumeMap map, ServiceVolume volume, VolumeMoveFailure failure) =>
        $"volume {volume.Name} did not move to node {map.NameOfNode(failure.TargetNodeIds[^1])}: {failure.Message}";

    /// <summary>Shortens a text of a node for the store.</summary>
    internal static string Printable(string text) => TerminalText.Printable(string.Concat(text.EnumerateRunes().Take(Condition.MaxText)));

    private static string Measures(OtherVolumeCopy copy)
    {
        var size = copy.Size < 10_000_000 ? $"{copy.Size / 1000} kB" : $"{copy.Size / 1_000_000} MB";
        return copy.ModifiedAt is { } written ? $" ({size}, last written {written:u})" : "";
    }
}

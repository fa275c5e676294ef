using Swarm.Model;

namespace Swarm.Manager.Volumes;

/// <summary>Says in the same words everywhere what is happening to a volume.</summary>
internal static class VolumeTexts
{
    private const string SearchPrefix = "looking for volume ";

    /// <summary>Returns how a node is out of reach, such as "is down", or <c>null</c> if it is not.</summary>
    internal static string? AbsenceOf(Node? node) =>
        node?.Status.State switch
        {
            null => "was removed",
            NodeState.Down => "is down",
            NodeState.Disconnected => "is shutting down",
            _ => null,
        };

    /// <summary>Another copy may be as good as the lost one, for example on the same machine after it has joined again.</summary>
    internal static string Recovery(VolumeMap map, ServiceVolume volume)
    {
        var newest = volume.Others.OrderByDescending(other => other.SetAsideAt ?? DateTimeOffset.MaxValue).Select(other => other.NodeId);
        var holder = volume.OutdatedNodeIds.Concat(newest).FirstOrDefault(id => AbsenceOf(map.View.Nodes.Find(id)) is null);
        var existing = holder is null ? "" : $" or `--existing --node {map.NameOfNode(holder)}`, which has another copy";
        return $"bring the node back, or give up its data with `swarm restore LOCATION --volume {volume.Name} --replace`, "
            + $"or `swarm volume recover {volume.Name}` with `--empty`{existing}";
    }

    internal static string Searching(VolumeMap map, string name, NodeCopies silent)
    {
        var node = map.NameOfNode(silent.NodeId);
        return $"{SearchPrefix}{name}: waiting for node {node}, which may have its data ({silent.Error}); "
            + $"let the managers reach the node, or go on without it: `swarm node update --availability drain {node}`";
    }

    /// <summary>Returns the task's error if it is a text of <see cref="Searching"/>, and otherwise an empty one.</summary>
    internal static string SearchOf(SwarmTask task) =>
        task.Status.Error.StartsWith(SearchPrefix, StringComparison.Ordinal) ? task.Status.Error : "";

    internal static string Moving(VolumeMap map, ServiceVolume volume) =>
        $"waiting for volume {volume.Name} to move to node {map.NameOfNode(volume.Move?.TargetNodeId ?? volume.NodeId)}";

    internal static string Failed(VolumeMap map, ServiceVolume volume, VolumeMoveFailure failure) =>
        $"volume {volume.Name} did not move to node {map.NameOfNode(failure.TargetNodeIds[^1])}: {failure.Message}";
}

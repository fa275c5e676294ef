using Swarm.Model;

namespace Swarm.Manager.Volumes;

/// <summary>Says in the same words everywhere what is happening to a volume.</summary>
internal static class VolumeTexts
{
    /// <summary>Returns how a node is out of reach, such as "is down", or <c>null</c> if it is not.</summary>
    internal static string? AbsenceOf(Node? node) =>
        node?.Status.State switch
        {
            null => "was removed",
            NodeState.Down => "is down",
            NodeState.Disconnected => "is shutting down",
            _ => null,
        };

    internal static string Recovery(ServiceVolume volume) =>
        $"bring the node back, or give up its data with `swarm restore LOCATION --volume {volume.Name} --replace` "
        + $"or `swarm volume recover {volume.Name} --empty`";

    internal static string Moving(VolumeMap map, ServiceVolume volume) =>
        $"waiting for volume {volume.Name} to move to node {map.NameOfNode(volume.Move?.TargetNodeId ?? volume.NodeId)}";

    internal static string Failed(VolumeMap map, ServiceVolume volume, VolumeMoveFailure failure) =>
        $"volume {volume.Name} did not move to node {map.NameOfNode(failure.TargetNodeIds[^1])}: {failure.Message}";
}

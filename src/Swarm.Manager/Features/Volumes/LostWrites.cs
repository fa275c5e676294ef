using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes;

/// <summary>Reports what automatic switches have given up, until the copy with those writes is deleted or used again.</summary>
internal static class LostWrites
{
    internal const string Topic = "lost writes";

    internal static IEnumerable<Condition> Of(StoreView view) =>
        view.Volumes.Where(volume => volume.Loss is not null).Select(volume => Of(new VolumeMap(view), volume, volume.Loss!));

    /// <summary>The subject names the copy, so that a second switch is another alert.</summary>
    private static Condition Of(VolumeMap map, ServiceVolume volume, VolumeLoss loss)
    {
        var (node, copy) = (map.NameOfNode(loss.NodeId), VolumeTexts.ShortId(loss.CopyId));
        return Condition.Warning(
            Topic,
            $"{volume.Name} {copy}",
            $"volume {volume.Name} has switched to its standby, because node {node} fell silent. Up to {loss.Seconds} seconds of writes "
                + $"are lost, from {map.View.TimeOfDay(loss.From):u} on",
            $"node {node} sets its copy with those writes aside when it returns. Take from it what you need, and delete it with "
                + $"`swarm volume discard --force {volume.Name} {node} --copy {copy}`. If the node is lost: `swarm node rm --force {node}`"
        );
    }
}

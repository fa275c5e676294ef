using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Rpc.Volumes;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Composes the requests with which one node copies a volume from another.</summary>
internal static class Pulls
{
    internal static VolumeOffer OfferOf(ServiceVolume volume, string targetId, string copyId, bool isFinal) =>
        new()
        {
            Name = volume.Name,
            CopyId = copyId,
            TargetNodeId = targetId,
            IsFinal = isFinal,
            SourceCopyId = volume.Identity?.CopyId ?? "",
            IsForStandby = volume.Move is null,
            MoveId = volume.Move?.Id ?? "",
            FreezeLimit = StandbySettings.DefaultFreezeLimit,
        };

    internal static VolumePull Of(VolumeMap map, ServiceVolume volume, VolumeOffer offer, OfferedVolume offered, string sourceAddress)
    {
        // A task that does not run where it is loses nothing on a target that cannot start it either.
        var mounters = map.MountersOf(volume.Name, volume.NodeId).Where(task => task.Status.State == TaskState.Running).ToList();
        var running = map.UsersOf(volume).Where(user => mounters.Exists(task => task.ServiceId == user.ServiceId)).ToList();
        return new VolumePull
        {
            Name = volume.Name,
            CopyId = offer.CopyId,
            SourceNodeId = volume.NodeId,
            SourceAddress = sourceAddress,
            Size = offered.Size,
            Labels = offered.Labels,
            IsFinal = offer.IsFinal,
            IdMap = offered.IdMap,
            Data = volume.Identity,
            BaseCopyId = BaseOn(volume, offer.TargetNodeId) ?? "",
            BindSources = [.. running.SelectMany(user => BindSourcesOf(user, map.View.Nodes.Find(offer.TargetNodeId) ?? new()))],
            Images =
            [
                .. running.Select(user => new NeededImage
                {
                    Reference = user.Spec.Container.Image,
                    RegistryAuth = user.Spec.Container.RegistryAuth,
                }),
            ],
        };
    }

    /// <summary>Returns an old copy that a pass may overwrite, because it would expire anyway.</summary>
    internal static string? BaseOn(ServiceVolume volume, string nodeId) =>
        volume
            .Others.Where(other => other.NodeId == nodeId && other is { SetAsideAt: not null, HasDiverged: false })
            .MaxBy(other => other.Generation)
            ?.CopyId;

    private static List<string> BindSourcesOf(SwarmTask task, Node node)
    {
        var template = new TaskTemplate(task with { NodeId = node.Id }, node.Description);
        var binds = task.Spec.Container.Mounts.Where(mount => mount is { Type: MountType.Bind, CreateMountpoint: false });
        try
        {
            return [.. binds.Select(mount => template.Expand(mount.Source))];
        }
        catch (TemplateException e)
        {
            throw new Rpc.RpcFault(Rpc.RpcStatus.FailedPrecondition, e.Message, inner: e);
        }
    }
}

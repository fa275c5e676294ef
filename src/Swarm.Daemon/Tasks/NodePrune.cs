using Swarm.Builder;
using Swarm.Engine.Containers;
using Swarm.Images.Images;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Tasks;

/// <summary>Removes what this node does not use, when a manager prunes the whole cluster.</summary>
internal sealed class NodePrune(ContainerEngine engine, ImageStore images, BuildCache cache, IImageUse use)
{
    internal async Task<PruneNodeResponse> RunAsync(PruneNodeRequest request, CancellationToken cancellation)
    {
        // The agent removes the containers of tasks.
        var (_, space) = await engine.PruneAsync(container => TaskContainer.TaskIdOf(container.Record) is null, cancellation);
        if (request.Volumes)
        {
            space += engine.VolumeUsers.Prune(volume => volume.Anonymous).Freed;
        }

        var kept = request.KeptImages.Select(images.Sharing.FindId).OfType<string>().ToHashSet(StringComparer.Ordinal);
        space += images.Prune(request.All, image => !kept.Contains(image.Id), use).Bytes;
        space += images.PruneLeftovers(DateTimeOffset.MaxValue);
        space += cache.Prune(record => !kept.Contains(record.Id)).Bytes;
        return new PruneNodeResponse { SpaceReclaimed = space };
    }
}

using Swarm.Engine.Containers;
using Swarm.Engine.Records;
using Swarm.Images.Images;

namespace Swarm.Daemon.Images;

/// <summary>Tells which containers use an image, and which images services need.</summary>
internal sealed class ImageUse(ContainerEngine engine, TaskImages ofTasks) : IImageUse
{
    internal TaskImages OfTasks => ofTasks;

    public IReadOnlyList<ImageUser> UsersOf(string imageId) =>
        [
            .. engine
                .Containers.Where(container =>
                    container.Record.ImageId == imageId
                    || container.Record.Mounts.Any(mount => mount.Kind == MountKind.Image && mount.Source == imageId)
                )
                .Select(container => new ImageUser(container.Id, container.State.IsRunning, container.Record.Config.Image ?? imageId)),
        ];

    public IEnumerable<string> Reserved() => ofTasks.NeededIds().Concat(engine.Volumes.Ledger.IsInDoubt ? ofTasks.UsedIds : []);
}

using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Images.Layers;

namespace Swarm.Engine.Volumes;

/// <summary>
/// Images mounted in a container (`--mount type=image`). Each has its own root file system, which protects the image's
/// layers and stays mounted until the container is removed.
/// </summary>
internal sealed class ImageMounts(IImageStore images, IRootfsStore rootfs)
{
    /// <exception cref="EngineException">404: the image was removed in the meantime.</exception>
    public void Create(ContainerRecord record)
    {
        foreach (var (id, mount) in Of(record))
        {
            rootfs.Create(id, (images.Find(mount.Source) ?? throw ImageStore.NoSuchImage(mount.Name)).DiffIds);
        }
    }

    /// <summary>
    /// Mounts the images and returns all mounts of the container, with the directories of the images as their source.
    /// Idempotent.
    /// </summary>
    public IReadOnlyList<MountPoint> Mount(ContainerRecord record)
    {
        var folders = Of(record).ToDictionary(pair => pair.Mount, pair => rootfs.Mount(pair.Id));
        return folders.Count == 0
            ? record.Mounts
            : [.. record.Mounts.Select(mount => folders.TryGetValue(mount, out var folder) ? mount with { Source = folder } : mount)];
    }

    /// <summary>Removes the root file systems of the mounted images. Idempotent.</summary>
    public void Remove(ContainerRecord record)
    {
        foreach (var (id, _) in Of(record))
        {
            rootfs.Remove(id);
        }
    }

    private static IEnumerable<(string Id, MountPoint Mount)> Of(ContainerRecord record) =>
        record.Mounts.Index().Where(pair => pair.Item.Kind == MountKind.Image).Select(pair => ($"{record.Id}-{pair.Index}", pair.Item));
}

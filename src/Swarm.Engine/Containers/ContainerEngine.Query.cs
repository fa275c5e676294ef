using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Devices;
using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Images;
using Swarm.Images.Layers;

namespace Swarm.Engine.Containers;

public enum WaitCondition
{
    NotRunning,
    NextExit,
    Removed,
}

public sealed partial class ContainerEngine
{
    /// <param name="execs">Ids of its running execs; `null` if it has none.</param>
    /// <param name="size">Adds the size of its files.</param>
    public ContainerInspect Inspect(Container container, IReadOnlyList<string>? execs, bool size = false)
    {
        var inspected = ContainerViews.Inspect(
            container,
            _store.Folder(container.Id),
            _store.LogFile(container.Id, LogOptions.JsonFile),
            execs,
            _options
        ) with
        {
            GraphDriver = new GraphDriver("overlay2", _rootfs.Describe(container.Id)),
        };
        return size && Sizes(container) is var (own, all) ? inspected with { SizeRw = own, SizeRootFs = all } : inspected;
    }

    /// <summary>Returns the fully qualified names of all CDI devices, and the errors in CDI files.</summary>
    public (IReadOnlyList<string> Devices, IReadOnlyList<string> Warnings) CdiDevices() => new CdiCatalog(_options.CdiFolders).List();

    /// <summary>Returns the bytes of the container's own changes, and of these and its image together.</summary>
    public (long Own, long All) Sizes(Container container)
    {
        try
        {
            var own = TreeSize.Of(_rootfs.Folders(container.Id).Upper);
            return (own, own + (_images.Find(container.Record.ImageId)?.Size ?? 0));
        }
        catch (EngineException e) when (e.Status == 404)
        {
            return (0, 0); // removed since it was listed
        }
    }

    /// <summary>Returns whether an image equals another one or was built on it on this node.</summary>
    public bool IsBuiltOn(string imageId, string ancestorId)
    {
        const int deepest = 1024;
        for (var depth = 0; depth < deepest && imageId.Length > 0; depth++)
        {
            if (imageId == ancestorId)
            {
                return true;
            }

            imageId = _images.Find(imageId)?.Parent ?? "";
        }

        return false;
    }

    /// <summary>Returns `null` if this node has no such image.</summary>
    public Image? FindImage(string idOrReference) => _images.Find(idOrReference);

    /// <summary>Returns the folders that hold the container's changes and its image.</summary>
    public RootfsFolders Folders(Container container) => _rootfs.Folders(container.Id);

    /// <summary>Lists the selected containers, newest first.</summary>
    /// <param name="limit">Maximum number of containers.</param>
    /// <param name="size">Adds the sizes of their files.</param>
    public IReadOnlyList<ContainerSummary> Summaries(Func<Container, bool> isSelected, int limit, bool size)
    {
        var now = _time.GetUtcNow();
        var linked = ContainerLinks.Names(Containers, _index);
        return
        [
            .. Containers
                .Where(isSelected)
                .OrderByDescending(c => c.Record.Created)
                .Take(limit)
                .Select(c =>
                    size && Sizes(c) is var (own, all)
                        ? Summary(c, linked[c.Id], now) with
                        {
                            SizeRw = own,
                            SizeRootFs = all,
                        }
                        : Summary(c, linked[c.Id], now)
                ),
        ];
    }

    /// <summary>Summarizes a container. Its image is shown by id if the image's name now belongs to another one.</summary>
    private ContainerSummary Summary(Container container, IEnumerable<string> linked, DateTimeOffset now)
    {
        var summary = ContainerViews.Summary(container, linked, now);
        return _images.Find(summary.Image)?.Id == summary.ImageID ? summary : summary with { Image = summary.ImageID };
    }

    /// <summary>Waits for a condition and returns the state in which it holds.</summary>
    public static Task<ContainerState> WaitAsync(Container container, WaitCondition condition)
    {
        // Read before the state: an exit between the two reads completes this task.
        var nextExit = container.NextExit;
        return condition switch
        {
            WaitCondition.NextExit => nextExit,
            WaitCondition.Removed => container.Removed,
            _ => container.State.IsRunning || container.State.Status == ContainerStatus.Restarting
                ? nextExit
                : Task.FromResult(container.State),
        };
    }
}

using Microsoft.Extensions.Logging;
using Swarm.Engine.Records;
using Swarm.Engine.Runtime;
using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Images.Layers;

namespace Swarm.Engine.Containers;

/// <summary>Deletes a container's files, host resources and runtime state.</summary>
internal sealed partial class ContainerTeardown(
    ContainerStore store,
    ContainerIndex index,
    OciRuntime runtime,
    RunResources resources,
    IRootfsStore rootfs,
    ImageMounts images,
    VolumeUsers volumes,
    ILogger logger
)
{
    /// <summary>Deletes everything that a container has. Idempotent, also after a crash at any line.</summary>
    /// <param name="shimGone">Completes when the shim of the last run has cleaned up; `null` if no shim is known.</param>
    public async Task DestroyAsync(ContainerRecord record, bool removeVolumes, Task? shimGone, CancellationToken cancellation)
    {
        await resources.ReleaseAsync(record.Id, keepRoot: false, cancellation);
        await (shimGone ?? DeleteFromRuntimeAsync(record.Id));
        rootfs.Remove(record.Id);
        images.Remove(record);
        var bundle = store.Bundle(record.Id);
        if (Directory.Exists(bundle))
        {
            Directory.Delete(bundle, recursive: true);
        }

        if (removeVolumes)
        {
            volumes.RemoveAnonymous(record);
        }

        store.Forget(record.Id);
    }

    /// <summary>Kills what is left of a container and deletes its state in the runtime.</summary>
    public async Task DeleteFromRuntimeAsync(string id)
    {
        try
        {
            await runtime.DeleteAsync(id, index.Find(id)?.Record, CancellationToken.None);
        }
        catch (Exception e) when (e is EngineException or IOException)
        {
            RuntimeDeleteFailed(e, id);
        }
    }
}

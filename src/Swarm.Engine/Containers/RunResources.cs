using Swarm.Engine.Configuration;
using Swarm.Engine.Records;
using Swarm.Engine.Runtime;
using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Images.Layers;

namespace Swarm.Engine.Containers;

/// <summary>
/// Acquires and releases the host's resources for a run: the mounted root, namespaces, network, volumes and shared
/// memory.
/// </summary>
internal sealed class RunResources(
    EngineOptions options,
    IRootfsStore rootfs,
    ContainerNamespaces namespaces,
    ContainerNetworking networking,
    VolumeMounts volumes,
    ImageMounts images
)
{
    /// <summary>Mounts the root and attaches the network, or joins that of another container.</summary>
    /// <exception cref="EngineException">400, 404, 409, 500: a network or namespace is not available.</exception>
    public async Task<RunHost> AcquireAsync(ContainerRecord record, SharedNamespaces shared, CancellationToken cancellation)
    {
        var root = rootfs.Mount(record.Id);
        var userNamespace = namespaces.Make(record, shared);
        var (sandbox, hostname) = shared.NetworkOwner is { } owner
            ? (shared.Sandbox, shared.Sandbox is null ? options.NodeName : owner.Record.Config.Hostname!)
            : await networking.AttachAsync(record, userNamespace, isAdoption: false, cancellation);
        return new RunHost(root, userNamespace, sandbox, hostname);
    }

    /// <summary>Mounts the volumes and images of a run. Returns all its mounts with their sources on the host.</summary>
    /// <exception cref="EngineException">400, 500: the kernel refuses a mount.</exception>
    public IReadOnlyList<MountPoint> AcquireMounts(ContainerRecord record)
    {
        volumes.Require(VolumesOf(record));
        AcquireVolumes(record);
        return SubpathMounts.Make(SubpathFolder(record.Id), images.Mount(record));
    }

    /// <summary>Takes over the resources of a run that an earlier daemon started.</summary>
    public async Task<NetworkSandbox?> AdoptAsync(ContainerRecord record, int pid, CancellationToken cancellation)
    {
        rootfs.Mount(record.Id);
        AcquireVolumes(record);
        return SharedNamespaces.ContainerOf(record.HostConfig.NetworkMode) is null
            ? (await networking.AttachAsync(record, userNamespace: "", isAdoption: true, cancellation)).Sandbox
            : new NetworkSandbox($"/proc/{pid}/ns/net", [], []);
    }

    /// <summary>Returns the host folder that becomes /dev/shm if containers share it, or "" for a private tmpfs.</summary>
    public string SharedMemoryOf(ContainerRecord record, SharedNamespaces shared)
    {
        if (shared.Ipc is { } owner)
        {
            return ShmFolder(owner.Id);
        }

        if (record.HostConfig.IpcMode != "shareable")
        {
            return "";
        }

        SharedMemory.Mount(ShmFolder(record.Id), SpecWriter.ShmSize(record.HostConfig), namespaces.RootOf(record) ?? (0, 0));
        return ShmFolder(record.Id);
    }

    /// <summary>Releases everything that a run held. Idempotent.</summary>
    /// <param name="keepRoot">Leaves the root mounted, because a client still reads the container's files.</param>
    public async Task ReleaseAsync(string id, bool keepRoot, CancellationToken cancellation)
    {
        await networking.DetachAsync(id, cancellation);
        SharedMemory.Remove(ShmFolder(id));
        SubpathMounts.Remove(SubpathFolder(id));
        volumes.Release(id);
        namespaces.Remove(id);
        if (!keepRoot)
        {
            rootfs.Unmount(id);
        }
    }

    internal static IEnumerable<string> VolumesOf(ContainerRecord record) =>
        record.Mounts.Where(m => m.Kind == MountKind.Volume).Select(m => m.Name);

    private void AcquireVolumes(ContainerRecord record) => volumes.Acquire(record.Id, VolumesOf(record));

    private string SubpathFolder(string id) => Path.Combine(options.SubpathsPath, id);

    private string ShmFolder(string id) => Path.Combine(options.SharedMemoryPath, id);
}

/// <param name="Root">Path of the mounted root.</param>
/// <param name="UserNamespace">Path of the user namespace to join; empty for the host's.</param>
/// <param name="Sandbox">`null` if the container has the host's network.</param>
internal sealed record RunHost(string Root, string UserNamespace, NetworkSandbox? Sandbox, string Hostname);

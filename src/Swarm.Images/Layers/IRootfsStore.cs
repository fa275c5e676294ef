namespace Swarm.Images.Layers;

/// <summary>Writable root file systems on top of image layers.</summary>
public interface IRootfsStore
{
    /// <summary>
    /// Creates the container's writable layer on top of the image's layers (diff ids, lowest first) without mounting
    /// it. Durable and idempotent.
    /// </summary>
    void Create(string containerId, IReadOnlyList<string> diffIds);

    /// <summary>
    /// Mounts the root file system unless it is mounted, and returns its absolute path. Mounts do not survive a reboot:
    /// call this before each start.
    /// </summary>
    string Mount(string containerId);

    void Unmount(string containerId);

    /// <summary>Returns the directory with the container's changes and the layers below, in overlayfs format.</summary>
    RootfsFolders Folders(string containerId);

    /// <summary>
    /// Returns the directories as shown by inspect, under Docker's names; <c>null</c> if the container or one of its
    /// layers is missing.
    /// </summary>
    IReadOnlyDictionary<string, string>? Describe(string containerId);

    /// <summary>Unmounts and deletes the writable layer. Idempotent.</summary>
    void Remove(string containerId);
}

/// <param name="Upper">Directory with the container's own changes.</param>
/// <param name="Lowers">The image's layers, topmost first.</param>
public sealed record RootfsFolders(string Upper, IReadOnlyList<string> Lowers);

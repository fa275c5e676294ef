namespace Swarm.Model;

/// <summary>The labels by which a deployment hands the files and private ports of a compose project to the nodes.</summary>
public static class ProjectLabels
{
    /// <summary>
    /// Of a secret or a volume: the path in the project that it stands for. Such a secret is a compressed tar archive. It is mounted
    /// unpacked, or fills the volume that has the same target.
    /// </summary>
    public const string Path = "swarm.stack.path";

    /// <summary>Of such a secret: the digest of the encrypted archive on the managers. The secret itself is then only its key.</summary>
    public const string Blob = "swarm.stack.blob";

    /// <summary>Of a container: the paths in the project that it mounts.</summary>
    public const string Mounts = "swarm.stack.mounts";

    /// <summary>Of a container: its host ports that have an address, as TARGET/PROTOCOL=ADDRESS, separated by commas.</summary>
    public const string Ports = "swarm.stack.ports";

    /// <summary>Of a secret or config that a stack has versioned: its key in the compose file.</summary>
    public const string Key = "swarm.stack.key";

    /// <summary>Of such a version: that a deployment has replaced it, so that the leader removes it when nothing needs it.</summary>
    public const string Retired = "swarm.stack.retired";

    /// <summary>Of a secret: a salted hash of its content.</summary>
    public const string Mark = "swarm.stack.mark";

    /// <summary>Of a service: its <see cref="MountRecord"/>s.</summary>
    public const string Kinds = "swarm.stack.kinds";

    /// <summary>Of a service whose tasks pass their anonymous volumes on to their successors.</summary>
    public const string KeepsVolumes = "swarm.stack.volumes";

    /// <summary>Of such a volume: the name of its service.</summary>
    public const string Anonymous = "swarm.stack.anonymous";

    /// <summary>Of a service: the host name of the node on which its project is kept together.</summary>
    public const string Node = "swarm.stack.node";

    /// <summary>Of a service whose stack has built its image.</summary>
    public const string Built = "swarm.stack.built";

    /// <summary>The limit for the archive of one path, which the client holds in memory.</summary>
    public const int MaxArchiveBytes = 100_000_000;

    /// <summary>Returns whether a task has files or private ports of a project.</summary>
    public static bool AreIn(TaskSpec spec) => spec.Container.Labels.ContainsKey(Mounts) || spec.Container.Labels.ContainsKey(Ports);

    /// <summary>Returns the values to mask in a task's output. Sent files are archives, whose bytes no task prints.</summary>
    public static IEnumerable<byte[]> ValuesToMask(IEnumerable<Secret> secrets) =>
        secrets.Where(secret => !secret.Annotations.Labels.ContainsKey(Path)).Select(secret => secret.Data);

    /// <summary>Returns the addresses of a host port. The empty one stands for all.</summary>
    public static IEnumerable<string> AddressesOf(ContainerSpec container, PortConfig port) =>
        AddressesOf(container.Labels.GetValueOrDefault(Ports), $"{port.TargetPort}/{port.Protocol}");

    /// <param name="label">The value of <see cref="Ports"/>.</param>
    /// <param name="port">TARGET/PROTOCOL.</param>
    public static IEnumerable<string> AddressesOf(string? label, string port)
    {
        var key = $"{port}=";
        return (label ?? "")
            .Split(',')
            .Where(entry => entry.StartsWith(key, StringComparison.OrdinalIgnoreCase))
            .Select(entry => entry[key.Length..])
            .DefaultIfEmpty("");
    }
}

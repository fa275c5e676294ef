namespace Swarm.Daemon.Options;

/// <summary>Names, paths and other defaults that depend on how the daemon was invoked.</summary>
/// <param name="ConfigFile">Read if it exists. `null` reads a file only if one is specified.</param>
/// <param name="SocketGroup">Owner of the Unix sockets if the group exists. `null` leaves them to root.</param>
public sealed record DaemonDefaults(
    string Program,
    string DataRoot,
    string ExecRoot,
    string? PidFile,
    string Socket,
    string? ConfigFile,
    string Bridge,
    string CgroupParent,
    string? SocketGroup
)
{
    /// <summary>Defaults of `dockerd`, where scripts and tools expect them.</summary>
    public static DaemonDefaults Dockerd { get; } =
        new(
            "dockerd",
            "/var/lib/docker",
            "/var/run/docker",
            "/var/run/docker.pid",
            "/var/run/docker.sock",
            "/etc/docker/daemon.json",
            "docker0",
            "docker",
            "docker"
        );

    /// <summary>Defaults of `swarm daemon`. It shares no file, socket or bridge with a Docker daemon on the same machine.</summary>
    public static DaemonDefaults Swarm { get; } =
        new("swarm daemon", "/var/lib/swarm", "/run/swarm", null, "/run/swarm/swarm.sock", null, "swarm0", "swarm", null);
}

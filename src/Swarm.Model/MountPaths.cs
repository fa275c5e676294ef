namespace Swarm.Model;

/// <summary>Judges the sources and targets of mounts by their text.</summary>
public static class MountPaths
{
    /// <summary>The source of a mount that gives a container the API for readers, wherever the node has its exec root.</summary>
    public const string ReadSocket = "/run/swarm/read.sock";

    /// <summary>Returns whether a path is the other one, or a directory above it.</summary>
    public static bool Contains(string outer, string inner) => (inner + "/").StartsWith(outer.TrimEnd('/') + "/", StringComparison.Ordinal);

    /// <summary>Returns whether a path is Docker's socket, its directory, or the socket that readers get in its place.</summary>
    public static bool HasDockerSocket(string? path) =>
        Path.GetFileName(path) == "docker.sock" || path is "/var/run" or "/run" || IsReadSocket(path);

    public static bool IsReadSocket(string? path) => path is ReadSocket or $"/var{ReadSocket}";
}

using System.Net.Sockets;
using Swarm.Linux;

namespace Swarm.Engine.Configuration;

/// <summary>Leads bind mounts of Docker's socket and directories to this engine's, unless the machine also has a Docker.</summary>
/// <param name="Socket">The socket for containers.</param>
/// <param name="IsGuest">Whether this is a node of a lab, whose containers must not get the engines of the machine.</param>
public sealed record DockerPaths(string Socket, string DataRoot, bool IsGuest)
{
    private const string Root = "/var/lib/docker";
    private static readonly string[] DockerSockets = ["/run/docker.sock", "/var/run/docker.sock"];
    private static readonly string[] SwarmSockets = ["/run/swarm/swarm.sock", "/var/run/swarm/swarm.sock"];
    private static readonly string[] Folders = [$"{Root}/volumes", $"{Root}/containers"];

    /// <summary>The sockets on which this engine listens for the machine's users.</summary>
    public IReadOnlyList<string> Listeners { get; init; } = [];

    /// <summary>The socket for containers that only read, if there is one.</summary>
    public string? ReadSocket { get; init; }

    /// <summary>Returns what a normalized path stands for, or <c>null</c> if it stands for itself.</summary>
    internal string? Find(string path)
    {
        if (Model.MountPaths.IsReadSocket(path))
        {
            return ReadSocket;
        }

        if (DockerSockets.Contains(path) || (IsGuest && SwarmSockets.Contains(path)))
        {
            return IsOfDocker(path) ? null : Socket;
        }

        return IsInRoot(path) && !IsOfDocker(path) ? DataRoot + path[Root.Length..] : null;
    }

    /// <summary>Empty directories do not count, because earlier deployments have created them.</summary>
    public bool IsOfDocker(string path)
    {
        if (IsGuest)
        {
            return false;
        }

        if (DockerSockets.Contains(path))
        {
            return File.Exists(path) && FileIdentity.Of(path) is not null && !IsOwnSocket(path);
        }

        return IsInRoot(path)
            && FileIdentity.Of(Root) != FileIdentity.Of(DataRoot)
            && Folders.Any(folder => Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any());
    }

    /// <summary>Also recognizes links. It compares names first, because a look at any other path could hang.</summary>
    public bool IsOwnSocket(string path) =>
        Listeners.Contains(path)
        || path == ReadSocket
        || (
            path.EndsWith(".sock", StringComparison.Ordinal)
            && FileIdentity.Of(path) is { } file
            && Listeners.Append(Socket).Any(own => FileIdentity.Of(own) == file)
        );

    /// <summary>Returns the machine's sockets that a guest would get with a directory, relative to it.</summary>
    internal IEnumerable<string> ForeignSocketsIn(string folder) =>
        from socket in DockerSockets.Concat(SwarmSockets)
        where IsGuest && folder is "/" or "/run" or "/run/swarm" or "/var/run" or "/var/run/swarm"
        where socket.StartsWith(folder == "/" ? "/run/" : folder + "/", StringComparison.Ordinal)
        where new FileInfo(socket) is { Exists: true, LinkTarget: null }
        select Path.GetRelativePath(folder, socket);

    /// <summary>Returns whether a normalized path shows the state of a whole engine, as the agents of dashboards want it.</summary>
    public bool IsEngineState(string path) =>
        path == Root || Folders.Contains(path) || path == DataRoot || Folders.Any(folder => path == DataRoot + folder[Root.Length..]);

    private static bool IsInRoot(string path) =>
        path == Root || Folders.Any(folder => (path + "/").StartsWith(folder + "/", StringComparison.Ordinal));
}

using System.Net.Sockets;
using Swarm.Api.Hosting;
using Swarm.Daemon.Options;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Records;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Sandboxes;

namespace Swarm.Daemon.Host;

/// <summary>Gives containers the API, also across restarts of the daemon, each of which creates new socket files.</summary>
internal static class ContainerSocket
{
    private const string Name = "containers.sock",
        ReadName = "read.sock",
        ReadFolder = "readers",
        Unix = "unix://";
    private const int Backlog = 512;
    private const UnixFileMode OwnerAndGroup =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    internal static DockerPaths PathsOf(DaemonOptions options) =>
        new(Path.Combine(options.ExecRoot, Name), options.DataRoot, IsGuest: NodeEnvironment.Current is not null)
        {
            ReadSocket = Path.Combine(options.ExecRoot, ReadFolder, ReadName),
            Listeners =
            [
                .. options.Hosts.Where(host => host.StartsWith(Unix, StringComparison.Ordinal)).Select(host => host[Unix.Length..]),
            ],
        };

    /// <summary>Adds the sockets. They must exist before any container starts, and connections wait until the API is served.</summary>
    internal static ApiServerOptions Listen(ApiServerOptions listen, string execRoot)
    {
        var full = Listen(execRoot, Name, OwnerAndGroup, listen.OwnSocket);

        // Any user of a container that mounts it may read. Its closed directory keeps the machine's other users out.
        var mode = OwnerAndGroup | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;
        var readers = Listen(Path.Combine(execRoot, ReadFolder), ReadName, mode, own: null);
        Link(Path.Combine(execRoot, ReadName));
        return listen with { PassedSockets = [.. listen.PassedSockets, full, readers], ReaderSocket = readers };
    }

    /// <summary>Mounts the new sockets in the running containers that have those of the previous daemon.</summary>
    internal static void Renew(DockerPaths paths, ContainerEngine engine, ConditionBoard conditions)
    {
        foreach (var container in engine.Containers.Where(container => container.State is { IsRunning: true, Pid: > 0 }))
        {
            try
            {
                foreach (
                    var mount in container.Record.Mounts.Where(mount => mount.Kind == MountKind.Bind && paths.IsOwnSocket(mount.Source))
                )
                {
                    Renew(container.State.Pid, mount);
                }
            }
            catch (IOException e)
            {
                var name = container.Record.Name.TrimStart('/');
                conditions.RaiseIncident(
                    Condition.Warning(
                        "socket",
                        name,
                        $"container {name} has lost the API at the restart of the daemon: {e.Message}",
                        "restart it, or run `swarm service update --force` on its service"
                    )
                );
            }
        }
    }

    private static Socket Listen(string directory, string name, UnixFileMode mode, Action<string>? own)
    {
        // The exec root may be too long for the address of a socket. The umask closes the new file to all but its owner.
        using var folder = RootedPath.Open(directory, ".", FileDescriptors.PathOnly)!;
        var path = $"/proc/self/fd/{folder.DangerousGetHandle()}/{name}";
        var socket = new Socket(new SafeSocketHandle(LocalSocket.Listen(path, Backlog), ownsHandle: true));
        own?.Invoke(path);
        File.SetUnixFileMode(path, mode);
        return socket;
    }

    /// <summary>
    /// Lets root use the socket under the name that containers mount. Mounts do not need the link, so it leaves a directory alone that an
    /// older version has created there for one.
    /// </summary>
    private static void Link(string path)
    {
        if (!Path.Exists(path))
        {
            File.CreateSymbolicLink(path, Path.Combine(ReadFolder, ReadName));
        }
    }

    private static void Renew(int pid, MountPoint mount)
    {
        using var seen = RootedPath.Open($"/proc/{pid}/root", mount.Destination, FileDescriptors.PathOnly);
        if (seen is not null && FileIdentity.Of($"/proc/self/fd/{seen.DangerousGetHandle()}") != FileIdentity.Of(mount.Source))
        {
            MountTree.Replace(pid, mount.Source, mount.Destination, mount.ReadOnly);
        }
    }
}

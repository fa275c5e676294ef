using System.Net.Sockets;
using Swarm.Api.Hosting;
using Swarm.Commands;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Records;
using Swarm.Lab.Nodes;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Daemon;

/// <summary>Gives containers the API, also across restarts of the daemon, each of which creates new socket files.</summary>
internal static class ContainerSocket
{
    private const string Name = "containers.sock",
        Unix = "unix://";
    private const int Backlog = 512;

    internal static DockerPaths PathsOf(DaemonOptions options) =>
        new(Path.Combine(options.ExecRoot, Name), options.DataRoot, IsGuest: NodeEnvironment.Current is not null)
        {
            Listeners =
            [
                .. options.Hosts.Where(host => host.StartsWith(Unix, StringComparison.Ordinal)).Select(host => host[Unix.Length..]),
            ],
        };

    /// <summary>Adds the socket. It must exist before any container starts, and connections wait until the API is served.</summary>
    internal static ApiServerOptions Listen(ApiServerOptions listen, string execRoot)
    {
        // The exec root may be too long for the address of a socket. The umask closes the new file to all but its owner.
        using var folder = RootedPath.Open(execRoot, ".", FileDescriptors.PathOnly)!;
        var path = $"/proc/self/fd/{folder.DangerousGetHandle()}/{Name}";
        var socket = new Socket(new SafeSocketHandle(LocalSocket.Listen(path, Backlog), ownsHandle: true));
        listen.OwnSocket?.Invoke(path);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite);
        return listen with { PassedSockets = [.. listen.PassedSockets, socket] };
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

    private static void Renew(int pid, MountPoint mount)
    {
        using var seen = RootedPath.Open($"/proc/{pid}/root", mount.Destination, FileDescriptors.PathOnly);
        if (seen is not null && FileIdentity.Of($"/proc/self/fd/{seen.DangerousGetHandle()}") != FileIdentity.Of(mount.Source))
        {
            MountTree.Replace(pid, mount.Source, mount.Destination, mount.ReadOnly);
        }
    }
}

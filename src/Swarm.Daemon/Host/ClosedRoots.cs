using Swarm.Images.UserNamespaces;
using Swarm.Linux;

namespace Swarm.Daemon.Host;

/// <summary>
/// Keeps other users of the machine out of the daemon's directories, also those that an earlier version left open. Images and volumes keep
/// the modes of their files, so they may contain setuid programs of root (CVE-2021-41091).
/// </summary>
internal static class ClosedRoots
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>
    /// The exec root itself stays open, because the API's socket is usually there. <see cref="PrivateFolders"/> close their own.
    /// </summary>
    private static readonly string[] BelowExecRoot = ["network", "readers", "runtime", "seccomp", "shims", "shm", "subpaths", "userns"];

    internal static void Close(string dataRoot, string execRoot, IdMap ids)
    {
        foreach (var folder in BelowExecRoot.Select(name => Path.Combine(execRoot, name)).Append(dataRoot))
        {
            Directory.CreateDirectory(folder, OwnerOnly);
            if (!ids.IsNone)
            {
                FileOwner.SetGroup(folder, ids.Root.Gid);
            }

            // In a user namespace, the runtime mounts files as the containers' root user, who must pass through.
            File.SetUnixFileMode(folder, ids.IsNone ? OwnerOnly : OwnerOnly | UnixFileMode.GroupExecute);
        }
    }
}

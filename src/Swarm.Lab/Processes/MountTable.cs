using System.Runtime.InteropServices;
using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>Finds mounts of this machine and detaches them (umount2(2)).</summary>
public static partial class MountTable
{
    /// <summary>Directory with the names of network namespaces. For root, it is that of `ip netns` (ip-netns(8)).</summary>
    public static readonly string NamespaceFolder = UserSession.Current is { } session ? Path.Combine(session.Data, "netns") : "/run/netns";

    private const int Detach = 2;
    private const int NotMounted = 22;
    private const int NoSuchFile = 2;

    /// <summary>Returns the identity of a named network namespace, or null if it does not exist.</summary>
    public static string? NamespaceAt(string name) => NamespaceAt(name, MountInfo.Read());

    internal static string? NamespaceAt(string name, IReadOnlyList<MountInfo> mounts)
    {
        var file = Path.Combine(RealPath(NamespaceFolder), name);
        return mounts.LastOrDefault(m => m.Type == "nsfs" && m.Target == file)?.Root;
    }

    /// <summary>Returns the mounts at or below a directory.</summary>
    internal static IEnumerable<MountInfo> In(string directory)
    {
        var real = RealPath(directory);
        return MountInfo.Read().Where(mount => NodeProcesses.IsInside(mount.Target, real));
    }

    internal static bool IsMountPoint(string directory) => MountInfo.Read().Select(mount => mount.Target).Contains(RealPath(directory));

    /// <summary>Returns a directory's path as the table has it, without symbolic links.</summary>
    internal static string RealPath(string directory) => Directory.Exists(directory) ? RealDirectory.Create(directory) : directory;

    /// <summary>Detaches every mount at or below a directory, latest first. Open files do not prevent it.</summary>
    /// <exception cref="LabException">A mount remains.</exception>
    public static void DetachBelow(string folder)
    {
        foreach (var mount in In(folder).Reverse())
        {
            if (umount2(mount.Target, Detach) != 0 && Marshal.GetLastPInvokeError() is not (NotMounted or NoSuchFile) and var error)
            {
                throw new LabException($"cannot unmount {mount.Target}: {Marshal.GetPInvokeErrorMessage(error)}");
            }
        }

        if (In(folder).FirstOrDefault() is { } left)
        {
            throw new LabException($"cannot delete {folder}: {left.Target} is still mounted");
        }
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int umount2(string target, int flags);
}

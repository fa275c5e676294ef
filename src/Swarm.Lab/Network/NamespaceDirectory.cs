using System.Runtime.InteropServices;
using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Lab.Network;

/// <summary>The directory of named network namespaces, which labs share with `ip netns`.</summary>
internal static partial class NamespaceDirectory
{
    private const int Exclusive = 2; // LOCK_EX

    /// <summary>
    /// Makes the directory a mount point. Otherwise the first `ip netns add` would do that, and its mount would hide the namespaces
    /// of a running lab, so that they could not be removed. ip takes the same lock, with flock(2).
    /// </summary>
    public static void Prepare(string path)
    {
        Directory.CreateDirectory(path);
        var directory = FileDescriptors.Open(path, FileDescriptors.ReadOnly);
        try
        {
            if (flock(directory, Exclusive) != 0)
            {
                throw LinuxError.Last("lock " + path);
            }

            if (!MountTable.In(path).Any())
            {
                MountNamespace.MountWith("none", path, path, ["bind"]);
            }
        }
        finally
        {
            FileDescriptors.Close(directory);
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int flock(int descriptor, int operation);
}

using Swarm.Linux;

namespace Swarm.Daemon.Host;

/// <summary>A tmpfs for files that must not reach a disk. The kernel keeps it out of swap if it can (Linux 6.4).</summary>
internal static class MemoryFolder
{
    internal static void Mount(string folder, string options, bool runsPrograms)
    {
        try
        {
            MountNamespace.MountNew("tmpfs", "tmpfs", folder, options + ",noswap", runsPrograms);
        }
        catch (IOException e) when (e.HResult == LinuxError.Invalid)
        {
            // Older kernels reject the unknown option.
            MountNamespace.MountNew("tmpfs", "tmpfs", folder, options, runsPrograms);
        }
    }

    /// <summary>Does nothing if the directory is not a mount point.</summary>
    internal static void Unmount(string folder)
    {
        if (
            FileIdentity.Of(folder) is { } own
            && FileIdentity.Of(Path.GetDirectoryName(folder)!) is { } parent
            && (own.DeviceMajor, own.DeviceMinor) != (parent.DeviceMajor, parent.DeviceMinor)
        )
        {
            MountNamespace.DetachLazy(folder);
        }
    }
}

using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>Checks that the nodes of a lab without root will be able to mount the root file systems of containers.</summary>
internal static class OverlaySupport
{
    private const string Device = "/dev/fuse",
        VersionLine = "fuse-overlayfs: version";

    /// <summary>The oldest version that is tested. Version 1.4 ignores user.overlay.opaque, and shows what a layer removed.</summary>
    private static readonly Version OldestFuseOverlay = new(1, 10);

    /// <exception cref="MissingSupportException">The kernel is too old, and fuse-overlayfs cannot replace it.</exception>
    public static void Require()
    {
        if (!OwnUserNamespace.CanHaveOverlays && Lack(FuseOverlay(), FileDescriptors.IsWritable(Device)) is { } lack)
        {
            throw new MissingSupportException($"before Linux 5.11, a lab without root needs {lack}, or run the command with sudo");
        }
    }

    /// <summary>Returns what is missing and how to get it, or `null` if fuse-overlayfs can be used.</summary>
    internal static string? Lack(Version? installed, bool hasDevice)
    {
        if (installed is null)
        {
            return "fuse-overlayfs: install the package fuse-overlayfs";
        }

        if (installed < OldestFuseOverlay)
        {
            return $"fuse-overlayfs {OldestFuseOverlay} or later, and this machine has {installed}: upgrade the package fuse-overlayfs";
        }

        return hasDevice ? null : $"access to {Device}: let all users read and write it";
    }

    /// <summary>Returns whether a process serves the root file system of a container.</summary>
    public static bool IsServer(int pid) => OwnUserNamespace.IsNested && ProcFs.Arguments(pid) is ["fuse-overlayfs", ..];

    /// <summary>Returns the version of fuse-overlayfs, or `null` if it is not installed.</summary>
    private static Version? FuseOverlay()
    {
        var lines = new ProgramCall("/usr/bin/env", "fuse-overlayfs", "--version").Run().Output.Split('\n');
        return VersionText.Find(Array.Find(lines, line => line.StartsWith(VersionLine, StringComparison.Ordinal)) ?? "");
    }
}

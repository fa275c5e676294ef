using Swarm.Lab.Nodes;
using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>
/// Leads a `swarm lab` that a scenario's command or a node's shell runs back to the namespaces of the lab. Those have a mount
/// table of their own, and the network and the disk of a node that was switched on there would exist for no other process.
/// </summary>
public static class LabNamespaces
{
    /// <summary>Names a process in the lab's namespaces, for programs that start outside them.</summary>
    public const string Variable = "SWARM_LAB_PROCESS";

    /// <summary>Names a file of the lab's mount namespace, for programs in a node's shell. They stay in its network.</summary>
    private const string MountsVariable = "SWARM_LAB_MOUNTS";

    /// <summary>Replaces this process by the same command in those namespaces. Returns if it has not left them.</summary>
    public static void Return()
    {
        if (Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } pid)
        {
            // Only root may enter the network of this machine.
            Enter(Variable, UserSession.Current is null ? ["--target", pid, "--mount", "--net"] : ["--target", pid, "--mount"]);
        }

        if (Environment.GetEnvironmentVariable(MountsVariable) is { Length: > 0 } mounts)
        {
            // A program that has outlived the shell still has the descriptor itself, unless a parent has closed it.
            Enter(MountsVariable, ["--mount=" + (File.Exists(mounts) ? mounts : "/proc/self/fd/" + Path.GetFileName(mounts))]);
        }
    }

    /// <summary>Keeps the present mount namespace open in the program that replaces this process, for those that it starts.</summary>
    internal static void RememberMounts()
    {
        var mounts = FileDescriptors.OpenInherited("/proc/self/ns/mnt");
        Environment.SetEnvironmentVariable(MountsVariable, $"/proc/{Environment.ProcessId}/fd/{mounts}");
    }

    private static void Enter(string variable, string[] spaces)
    {
        var program = Environment.ProcessPath ?? throw new LabException("cannot determine the path of this program");
        string[] enter = ["/usr/bin/env", "--unset", variable, "nsenter", .. spaces, "--"];
        NodeShell.Replace([.. enter, "env", "--chdir", Environment.CurrentDirectory, program, .. Environment.GetCommandLineArgs()[1..]]);
    }
}

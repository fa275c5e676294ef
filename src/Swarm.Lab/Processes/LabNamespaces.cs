using Swarm.Lab.Nodes;

namespace Swarm.Lab.Processes;

/// <summary>
/// Leads a `swarm lab` that a scenario's command runs back to the namespaces of the lab. Such a command has a mount table of its own, and
/// the network and the disk of a node that it switched on there would exist for no other process.
/// </summary>
public static class LabNamespaces
{
    /// <summary>Names a process in the lab's namespaces, for programs that start outside them.</summary>
    public const string Variable = "SWARM_LAB_PROCESS";

    /// <summary>Replaces this process by the same command in those namespaces. Returns if it has not left them.</summary>
    public static void Return()
    {
        if (Environment.GetEnvironmentVariable(Variable) is not { Length: > 0 } pid)
        {
            return;
        }

        var program = Environment.ProcessPath ?? throw new LabException("cannot determine the path of this program");

        // Only root may enter the network of this machine.
        string[] spaces = UserSession.Current is null ? ["--mount", "--net"] : ["--mount"];
        string[] enter = ["/usr/bin/env", "--unset", Variable, "nsenter", "--target", pid, .. spaces, "--"];
        NodeShell.Replace([.. enter, "env", "--chdir", Environment.CurrentDirectory, program, .. Environment.GetCommandLineArgs()[1..]]);
    }
}

namespace Swarm.Lab.Processes;

/// <summary>
/// Gives the managers of a large lab the CPU time that machines of their own would have. Linux shares the CPUs equally between
/// sessions (sched(7), autogroup), so a leader that serves a hundred busy nodes would get only one worker's share.
/// </summary>
internal static class ManagerShare
{
    private const int MaxNodesPerCpu = 8;

    /// <summary>A nice value that weighs as much as 28 sessions. Containers do not inherit it.</summary>
    private const string Nice = "-15";

    /// <summary>Does nothing in a small lab, without root, or on a kernel without autogroups.</summary>
    public static void Raise(ProcessIdentity daemon, int nodes)
    {
        var file = $"/proc/{daemon.Pid}/autogroup";
        if (nodes <= MaxNodesPerCpu * Environment.ProcessorCount || UserSession.Current is not null || !File.Exists(file))
        {
            return;
        }

        try
        {
            File.WriteAllText(file, Nice);
        }
        catch (UnauthorizedAccessException)
        {
            // Root in a container lacks CAP_SYS_NICE. The lab works without the larger share, only with more elections.
        }
    }
}

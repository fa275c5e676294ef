using System.Globalization;

namespace Swarm.Linux;

/// <summary>The processes of one terminal (credentials(7)). Linux has no call that signals a whole session.</summary>
public static class ProcessSession
{
    /// <summary>A process may start another one while /proc is read.</summary>
    private const int MaxPasses = 10;

    /// <summary>Kills a session. Processes that have started their own, with setsid, keep running.</summary>
    /// <param name="leader">The process that started it. Its ID is not reused while the session has members.</param>
    public static void Kill(int leader)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(leader, 1);
        var killed = new HashSet<int>();
        for (var pass = 0; pass < MaxPasses; pass++)
        {
            var found = MembersOf(leader).Where(killed.Add).ToList();
            if (found.Count == 0)
            {
                return;
            }

            found.ForEach(pid => ChildProcess.Signal(pid, Signal.Kill));
        }
    }

    private static IEnumerable<int> MembersOf(int leader)
    {
        var session = leader.ToString(CultureInfo.InvariantCulture);
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            // proc_pid_stat(5): the state, the parent, the group and the session follow the name in brackets.
            if (
                int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var pid)
                && ProcessFile.Text(pid, "stat") is { } stat
                && stat[(stat.LastIndexOf(')') + 1)..].Split(' ').ElementAtOrDefault(4) == session
            )
            {
                yield return pid;
            }
        }
    }
}

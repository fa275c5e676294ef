using System.Globalization;
using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>Kills an exec's process with all that it has started.</summary>
internal static class ProcessFamily
{
    /// <summary>Each round finds the next generation.</summary>
    private const int MaxRounds = 32;

    /// <summary>
    /// The family has the descendants, and the other members of their sessions, whose parents may have ended. All are stopped first, so
    /// that none forks or loses its parent meanwhile. The process may have begun a session, which has its number.
    /// </summary>
    internal static void Kill(int pid, int session)
    {
        HashSet<int> family = [],
            sessions = [pid, session];
        for (var (round, known) = (0, -1); round < MaxRounds && family.Count > known; round++)
        {
            known = family.Count;
            foreach (var folder in Directory.EnumerateDirectories("/proc"))
            {
                if (Read(folder) is { } other && (family.Contains(other.Parent) || sessions.Contains(other.Session)))
                {
                    ChildProcess.Signal(other.Pid, Signal.Stop);
                    family.Add(other.Pid);
                    sessions.Add(other.Session);
                }
            }
        }

        foreach (var member in family)
        {
            ChildProcess.Signal(member, Signal.Kill);
        }
    }

    /// <summary>Reads proc_pid_stat(5) of another process. The name in parentheses can contain any character.</summary>
    private static (int Pid, int Parent, int Session)? Read(string folder)
    {
        if (!int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var pid) || pid == Environment.ProcessId)
        {
            return null;
        }

        try
        {
            var stat = File.ReadAllText($"{folder}/stat");
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            var session = int.Parse(fields[3], CultureInfo.InvariantCulture);

            // A process that is being reaped shows no session, and neither does one from outside this PID namespace.
            return session > 0 ? (pid, int.Parse(fields[1], CultureInfo.InvariantCulture), session) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It has ended, or belongs to another user.
            return null;
        }
    }
}

using System.Globalization;

namespace Swarm.Chaos.Running;

/// <summary>Reads from /proc how long threads have waited for a CPU. It is the second figure of schedstat (sched-stats.rst).</summary>
internal static class CpuWaits
{
    /// <summary>Returns the time of each thread of a process and its descendants.</summary>
    public static Dictionary<string, TimeSpan> Of(string pid)
    {
        var waits = new Dictionary<string, TimeSpan>();
        var processes = new Queue<string>([pid]);
        while (processes.TryDequeue(out var process))
        {
            foreach (var thread in Threads(process))
            {
                Array.ForEach(Words($"{thread}/children"), processes.Enqueue);
                if (Words($"{thread}/schedstat") is [_, var nanoseconds, ..])
                {
                    waits[thread] = new TimeSpan(long.Parse(nanoseconds, CultureInfo.InvariantCulture) / TimeSpan.NanosecondsPerTick);
                }
            }
        }

        return waits;
    }

    /// <summary>Returns the clients, probes and tests that this process runs. The lab's processes have sessions of their own.</summary>
    public static IEnumerable<string> Commands()
    {
        var own = Session("self");
        return Threads("self").SelectMany(thread => Words($"{thread}/children")).Where(child => Session(child) == own);
    }

    /// <summary>It is the fourth field after the name, which may contain spaces (proc_pid_stat(5)).</summary>
    private static string? Session(string pid) =>
        WhileAlive(() => File.ReadAllText($"/proc/{pid}/stat").Split(") ")[^1].Split(' ')).ElementAtOrDefault(3);

    private static string[] Threads(string pid) => WhileAlive(() => Directory.GetDirectories($"/proc/{pid}/task"));

    private static string[] Words(string file) =>
        WhileAlive(() => File.ReadAllText(file).Split(' ', StringSplitOptions.RemoveEmptyEntries));

    private static string[] WhileAlive(Func<string[]> read)
    {
        try
        {
            return read();
        }
        catch (IOException)
        {
            return []; // the thread has ended
        }
    }
}

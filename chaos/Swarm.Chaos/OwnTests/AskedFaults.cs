using System.Globalization;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.OwnTests;

/// <summary>
/// Tells a run about the faults that its own tests ask for, so that it does not blame the application for them. Each has a file with the
/// lines: kind, services, nodes, start, and later the end of the fault and that of the wait for its tasks.
/// </summary>
internal static class AskedFaults
{
    /// <summary>A task without a health check runs before its program listens.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(3);

    /// <summary>Returns the file of a new fault, or <c>null</c> if the lab belongs to no run with tests.</summary>
    public static string? Begin(Lab.Lab lab, string kind, IEnumerable<string> services, IEnumerable<string> nodes, DateTimeOffset start)
    {
        if (!Directory.Exists(Folder(lab)))
        {
            return null;
        }

        var file = Path.Combine(Folder(lab), $"{Guid.NewGuid():N}");
        File.WriteAllLines(file, [kind, string.Join(' ', services), string.Join(' ', nodes), $"{start.UtcTicks}"]);
        return file;
    }

    public static void End(string? file, DateTimeOffset end)
    {
        if (file is not null)
        {
            File.AppendAllLines(file, [$"{end.UtcTicks}"]);
        }
    }

    /// <param name="zero">The moment from which the times of the result count.</param>
    public static IEnumerable<FaultEvent> Read(Lab.Lab lab, IEnumerable<StackService> services, DateTimeOffset zero)
    {
        return from file in Directory.Exists(Folder(lab)) ? Directory.GetFiles(Folder(lab)) : []
            let lines = File.ReadAllText(file).Split('\n')[..^1]
            where lines.Length >= 4
            let end = lines.Length > 4 ? TimeOf(lines[^1]) : lab.Host.Time.GetUtcNow() - zero
            select new FaultEvent(0, lines[0], $"a test's own {lines[0]}", TimeOf(lines[3]), end, Skipped: false, Error: null)
            {
                Hits =
                [
                    .. services
                        .Where(one => one.Aliases.Intersect(lines[1].Split(' ')).Any())
                        .Select(one => new ServiceHit(one.Name, 1, 1)),
                ],
                Nodes = lines[2].Split(' '),
                IsOnTasks = true,
                Recovered = end + StartTime,
            };

        TimeSpan TimeOf(string ticks) => new DateTimeOffset(long.Parse(ticks, CultureInfo.InvariantCulture), TimeSpan.Zero) - zero;
    }

    public static string Folder(Lab.Lab lab) => Path.Combine(lab.Host.LabData(lab.Name), ".asked");
}

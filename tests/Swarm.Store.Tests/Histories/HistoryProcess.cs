using System.Diagnostics;
using System.Globalization;
using System.Reflection;

namespace Swarm.Store.Tests.Histories;

/// <summary>
/// Plays histories in a child process whose thread pool has one thread. DotNext continues all its work on the pool, so only there does a
/// seed decide the order. The child prints a line for each seed, and the last steps of the first that fails.
/// </summary>
internal static class HistoryProcess
{
    internal const string Command = "histories";

    private static readonly TimeSpan LongestHistory = TimeSpan.FromMinutes(2);

    /// <summary>Returns the line of each seed.</summary>
    internal static async Task<string[]> RunAsync(IEnumerable<int> seeds)
    {
        var start = new ProcessStartInfo(OwnAssembly.Host, [OwnAssembly.Location, Command, .. seeds.Select(seed => $"{seed}")])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["DOTNET_ThreadPool_ForceMinWorkerThreads"] = "1",
                ["DOTNET_ThreadPool_ForceMaxWorkerThreads"] = "1",
                ["DOTNET_GCgen0size"] = "4000000",
                ["SWARM_TINY_THRESHOLDS"] = "1",
            },
        };
        using var child = Process.Start(start)!;
        var (failures, lines) = (child.StandardError.ReadToEndAsync(), new List<string>());
        try
        {
            while (await child.StandardOutput.ReadLineAsync().WaitAsync(LongestHistory) is { } line)
            {
                lines.Add(line);
            }
        }
        catch (TimeoutException)
        {
            child.Kill();
            Assert.Fail($"seed {seeds.ElementAtOrDefault(lines.Count)} blocks its thread");
        }

        await child.WaitForExitAsync();
        Assert.True(child.ExitCode == 0, await failures);
        return [.. lines];
    }

    internal static Task<int> MainAsync(string[] seeds)
    {
        var own = new SubstitutingContext().LoadFromAssemblyName(typeof(HistoryProcess).Assembly.GetName());
        var play = own.GetType(typeof(HistoryProcess).FullName!)!
            .GetMethod(nameof(PlayAsync), BindingFlags.Static | BindingFlags.NonPublic)!;
        return Task.Run(() => (Task<int>)play.Invoke(null, [seeds])!);
    }

    private static async Task<int> PlayAsync(string[] seeds)
    {
        var failures = 0;
        foreach (var seed in seeds)
        {
            using var folder = new TemporaryFolder();
            var world = Substitutes.World = new World(int.Parse(seed, CultureInfo.InvariantCulture));
            await new History(world, folder.Path).RunAsync();
            Console.WriteLine($"seed {seed}: {string.Join(", ", world.Counts.Select(count => $"{count.Value} {count.Key}"))}");
            if (world.Violation is null)
            {
                continue;
            }

            Console.Error.WriteLine($"seed {seed} fails: {world.Violation}");
            if (++failures == 1)
            {
                Console.Error.WriteLine($"Its last steps (SWARM_HISTORY_STEPS sets their number):\n{string.Join('\n', world.LastSteps)}");
            }
        }

        return failures == 0 ? 0 : 1;
    }
}

using System.Text.RegularExpressions;

namespace Swarm.Store.Tests.Histories;

/// <summary>Checks Raft's rules under random histories, with the real consensus on virtual time (docs/architecture/store.md).</summary>
public sealed class RaftHistoryTests
{
    private const int UsualCount = 25;

    /// <summary>That many histories have each of these.</summary>
    private static readonly string[] Events =
    [
        "writes Committed",
        "writes NotLeader",
        "writes Unknown",
        "reads",
        "additions",
        "removals",
        "interrupted changes",
        "deleted logs",
        "transfers",
        "installed snapshots",
        "power cuts",
        "kills",
        "crashes in a write",
        "refused disks",
        "repeated messages",
    ];

    [Fact]
    public async Task Rules_hold_in_random_histories()
    {
        var count = Setting("SWARM_RAFT_HISTORIES") ?? UsualCount;

        var lines = await HistoryProcess.RunAsync(Enumerable.Range(Setting("SWARM_RAFT_SEED") ?? 1, count));

        Assert.Equal(count, lines.Length);
        Assert.All(count >= UsualCount ? Events : [], what => Assert.Contains(lines, line => Regex.IsMatch(line, $@"\d {what}\b")));
    }

    [Fact]
    public async Task Seed_repeats_its_history_whatever_ran_before() =>
        Assert.Equal(await HistoryProcess.RunAsync([1, 2, 3]), (await HistoryProcess.RunAsync([3, 2, 1])).Reverse());

    private static int? Setting(string name) => int.TryParse(Environment.GetEnvironmentVariable(name), out var value) ? value : null;
}

using System.Text.RegularExpressions;

namespace Swarm.Store.Tests.Histories;

/// <summary>Checks Raft's rules under random histories, with the real consensus on virtual time (docs/architecture/store.md).</summary>
public sealed class RaftHistoryTests
{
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
        var seeds = Enumerable.Range(Setting("SWARM_RAFT_SEED") ?? 1, Setting("SWARM_RAFT_HISTORIES") ?? 25);

        var lines = await HistoryProcess.RunAsync(seeds);

        Assert.Equal(seeds.Count(), lines.Length);
    }

    [Fact]
    public async Task Histories_have_every_kind_of_event_and_a_seed_repeats_its_own()
    {
        var forwards = await HistoryProcess.RunAsync(Enumerable.Range(1, 6));
        var backwards = await HistoryProcess.RunAsync([6, 3]);

        Assert.All(Events, what => Assert.Contains(forwards, line => Regex.IsMatch(line, $@"\d {what}\b")));
        Assert.Equal([forwards[5], forwards[2]], backwards);
    }

    private static int? Setting(string name) => int.TryParse(Environment.GetEnvironmentVariable(name), out var value) ? value : null;
}

using Swarm.Model;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Inspection;

namespace Swarm.Store.Tests;

public sealed class InspectionTests
{
    [Fact]
    public async Task Both_sides_of_a_partition_report_their_elections_with_the_votes()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.GrowAsync("b", "c");
        var former = await cluster.LeaderAsync();
        var inspections = cluster.Up.Keys.ToDictionary(id => id, id => Inspect(cluster, id));

        cluster.Isolate(former);
        var leader = await cluster.LeaderAsync(former);
        await cluster.Until(() =>
            inspections[former].Own(0) is { Role: RaftRole.Candidate, Elections: [.., { Outcome: ElectionOutcome.Withdrawn }] }
        );

        var (won, alone) = (inspections[leader].Own(0), inspections[former].Own(0));
        var victory = won.Elections.Last(election => election.Outcome == ElectionOutcome.Won);
        Assert.Equal((2, former), (victory.Granted.Length, Assert.Single(victory.Silent)));
        Assert.True(alone.Term < victory.Term);
        Assert.StartsWith(
            $"{former} stays in term {alone.Term}, because it would get only 1 of 3 votes",
            alone.Elections[^1].ResultText(id => id)
        );
        Assert.Equal([former], (await inspections[former].AllAsync(0, default)).Select(report => report.NodeId));
    }

    [Fact]
    public async Task Entry_names_a_secret_without_its_content()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        var secret = new Secret
        {
            Id = "s",
            Annotations = new() { Name = "password" },
            Data = "hidden"u8.ToArray(),
        };
        Assert.True((await cluster["a"].CommitAsync(new StoreTransaction().Create(secret), default)).IsCommitted);

        var report = Inspect(cluster, "a").Own(entries: ReplicaInspection.MaxEntries);

        Assert.Equal(("create secret password", report.LastIndex), (report.Entries[^1].Text, report.Entries[^1].Index));
        Assert.Equal(report.LastIndex, report.Entries.Length);
    }

    [Fact]
    public void Repeated_failure_is_recorded_once_until_a_leader_is_heard()
    {
        var log = new ElectionLog("a", TimeProvider.System, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);
        Fail();
        Fail();
        log.HearFrom("b");
        Fail();
        Assert.Equal(["", "b"], log.Elections.Select(election => election.FormerLeader));

        void Fail() => log.End(log.Begin(term: 2) with { Granted = ["a"], Silent = ["b", "c"] });
    }

    private static ReplicaInspection Inspect(RaftTestCluster cluster, string id)
    {
        var inspection = new ReplicaInspection(cluster[id], cluster.Raft(id), cluster.Network.For(id), TimeProvider.System);
        cluster.Network.Attach(id, inspection);
        return inspection;
    }
}

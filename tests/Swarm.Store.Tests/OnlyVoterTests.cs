using DotNext.Net.Cluster.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Tests;

/// <summary>The only voter commits without the Raft core, and must keep the same guards.</summary>
public sealed class OnlyVoterTests
{
    private const int InputOutputError = 5;
    private readonly Proposal _proposal = new(term: 1);

    [Fact]
    public async Task Its_entry_is_durable_and_applied_when_the_call_returns()
    {
        await using var fixture = new LogFixture("self");
        var first = await fixture.LeadAsync(1);

        await CommitAsync(fixture);

        Assert.True(_proposal.Applied);
        Assert.Equal((first + 1, first + 1), (fixture.Log.DurableIndex, fixture.MarkedIndex));
        Assert.Equal([first + 1], fixture.State.Applied.Where(index => index > first));
    }

    [Fact]
    public async Task An_entry_waits_for_a_member_that_was_just_added()
    {
        await using var fixture = new LogFixture("self", "added");
        await fixture.StartAsync();
        await fixture.LeadAsync(1);

        await CommitAsync(fixture);
        Assert.Equal((0, false), (fixture.Log.CommittedIndex, _proposal.Applied));

        fixture.Matches.Acknowledge("added", term: 1, _proposal.Index);
        await fixture.CommitAsync(_proposal.Index);
        await fixture.Log.WaitForApplyAsync(_proposal.Index, default);
        Assert.True(_proposal.Applied);
    }

    [Fact]
    public async Task A_deposed_leader_appends_nothing()
    {
        await using var fixture = new LogFixture("self");
        var first = await fixture.LeadAsync(1);
        await fixture.MoveToTermAsync(2);

        await Assert.ThrowsAsync<NotLeaderException>(() => CommitAsync(fixture));

        Assert.Equal(first, fixture.Log.LastIndex);
    }

    [Fact]
    public async Task A_closed_log_appends_nothing()
    {
        var fixture = new LogFixture("self");
        var first = await fixture.LeadAsync(1);
        await fixture.DisposeAsync();

        await Assert.ThrowsAsync<NotLeaderException>(() => CommitAsync(fixture));

        Assert.Equal(first, fixture.Log.LastIndex);
    }

    [Fact]
    public async Task A_failed_sync_commits_nothing()
    {
        await using var fixture = new LogFixture("self");
        var first = await fixture.CommitAsync(await fixture.LeadAsync(1));
        fixture.Disk.Before = (call, _) =>
        {
            if (call == DiskCall.Sync)
            {
                throw TestDisk.Error(InputOutputError, "sync");
            }
        };

        await Assert.ThrowsAsync<BrokenDiskException>(() => CommitAsync(fixture));

        Assert.Equal((first, false), (fixture.Log.CommittedIndex, _proposal.Applied));
    }

    private Task CommitAsync(LogFixture fixture) => fixture.Log.CommitAloneAsync(new byte[] { 1 }, _proposal, default).AsTask();
}

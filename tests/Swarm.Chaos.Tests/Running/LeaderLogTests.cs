using Swarm.Chaos.Running;

namespace Swarm.Chaos.Tests.Running;

public sealed class LeaderLogTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    [Fact]
    public void Claims_about_other_managers_are_ignored()
    {
        string[] log =
        [
            "2026-01-02T03:04:06.000Z info: Swarm.Store.Consensus.Raft.RaftConsensus[2011] aaa is the leader in term 4 (ready: False)",
            "2026-01-02T03:04:06.100Z info: Swarm.Store.Consensus.Raft.RaftConsensus[2010] started Raft on node aaa: term "
                + "4, commit index 0, 1 members",
            "2026-01-02T03:04:06.500Z info: Swarm.Store.Consensus.Raft.RaftConsensus[2011] m1 is the leader in term 4 (ready: True)",
            "2026-01-02T03:04:07.000Z info: Swarm.Store.Consensus.Raft.RaftConsensus[2011] bbb is the leader in term 5 (ready: False)",
            "2026-01-02T03:04:07.500Z info: Swarm.Store.Consensus.Raft.RaftConsensus[2011] none is the leader in term 6 (ready: False)",
            "not a line of ours",
        ];
        var claims = LeaderLog.Claims("m1", log, Start).ToList();
        Assert.Equal([(4L, "aaa", false), (4L, "aaa", true)], claims.Select(c => (c.Term, c.LeaderId, c.Ready)));
        Assert.Equal(TimeSpan.FromSeconds(1.5), claims[1].At);
    }
}

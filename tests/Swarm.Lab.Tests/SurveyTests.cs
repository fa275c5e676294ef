using Swarm.Api.Wire;
using Swarm.Lab.Members;
using Swarm.Lab.Network;
using Swarm.Lab.State;

namespace Swarm.Lab.Tests;

public sealed class SurveyTests
{
    private static readonly LabSurvey Whole = Surveys.Of(Records.Lab());

    [Fact]
    public void Role_is_that_of_the_record_and_not_that_of_the_creation()
    {
        var nodes = Whole.Clusters[0].Nodes.Select(node => node with { Spec = new() { Role = node.ID == "W1" ? "manager" : "worker" } });
        var survey = Whole.WithRecords([.. nodes]).With("m2", own: null);
        Assert.Equal([LabRole.Manager, LabRole.Worker, LabRole.Worker], new[] { "w1", "m1", "m2" }.Select(survey.RoleOf));
    }

    [Theory]
    [InlineData("locked", "locked")]
    [InlineData("inactive", "no cluster")]
    [InlineData("error", "error")]
    public void Daemon_without_an_id_says_why(string state, string standing) =>
        Assert.Equal(standing, Whole.With("m3", new() { LocalNodeState = state }).StandingOf("m3"));

    [Fact]
    public void Members_without_a_leader_have_no_quorum_and_keep_their_roles()
    {
        var survey = (Whole with { Clusters = [] }).With("m2", own: null).With("w2", own: null);
        Assert.Equal(["no quorum", "no quorum", "-"], new[] { "m1", "w1", "m2" }.Select(survey.StandingOf));
        Assert.Equal([LabRole.Manager, LabRole.Worker], new[] { "m2", "w2" }.Select(survey.RoleOf));
    }

    [Fact]
    public void Node_without_a_record_was_removed() =>
        Assert.Equal("removed", Whole.WithRecords([.. Whole.Clusters[0].Nodes.Where(node => node.ID != "W1")]).StandingOf("w1"));

    [Fact]
    public void Vote_that_a_wiped_node_has_left_is_reported()
    {
        var survey = Whole.With("m3", new SwarmInfo { LocalNodeState = "inactive" });
        Assert.Equal(
            "m3 has left the record M3 behind, which still has a vote: 'swarm lab rejoin m3' replaces it",
            Assert.Single(survey.Remarks())
        );
        Assert.Empty(Whole.Remarks());
    }

    [Fact]
    public void Node_that_has_moved_while_it_was_silent_keeps_its_record()
    {
        var moved = Whole.Lab.With(Whole.Lab.Node("m3") with { Host = 99 }) with { FormerHosts = Whole.Lab.FormerHosts.Add(13, "m3") };
        Assert.Equal("M3", (Whole with { Lab = moved }).With("m3", own: null).MemberOf("m3")?.ID);
    }

    [Theory]
    [InlineData("m1 w1 w2", "", null)]
    [InlineData("m1 m2", "", "1 of 3")]
    [InlineData("", "m1", null)]
    [InlineData("m2", "m1", "1 of 3")]
    [InlineData("", "m1 / m2 / m3", "1 of 3")]
    public void Loss_of_the_quorum_is_foreseen(string lost, string groups, string? left)
    {
        var cuts = groups.Length == 0 ? [] : Partition.Cuts(Partition.Parse(Whole.Lab, [groups]));
        var warning = left is null
            ? null
            : $"this ends the quorum: it leaves {left} managers together, and the cluster needs 2 to accept changes";
        Assert.Equal(warning, QuorumLoss.Of(Whole, lost.Split(' '), cuts));
    }

    [Fact]
    public void Voter_without_a_machine_counts_against_the_quorum()
    {
        var survey = Whole with { Answers = [.. Whole.Answers.Select(answer => answer with { Voters = [.. answer.Voters, "GONE"] })] };
        Assert.Contains("2 of 4", QuorumLoss.Of(survey, ["m2"], []), StringComparison.Ordinal);
    }
}

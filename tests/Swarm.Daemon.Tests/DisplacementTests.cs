using Swarm.Daemon.Membership;

namespace Swarm.Daemon.Tests;

public sealed class DisplacementTests
{
    [Theory]
    [InlineData(false, false, "Leave NotDisplaced")]
    [InlineData(false, true, "Leave NotDisplaced")]
    [InlineData(true, true, "Leave StillManager")]
    [InlineData(true, false, "SetAside MissedRecovery")]
    public void A_node_sets_its_log_aside_before_it_follows_a_recovery_without_it(bool hasMissed, bool isManager, string expected) =>
        Assert.Equal(expected, Decide(new DisplacementFacts.Following(hasMissed, isManager)));

    [Theory]
    [InlineData(false, "Leave NotDisplaced")]
    [InlineData(true, "SetAside Unfinished")]
    public void A_failed_attempt_is_repeated_before_a_session(bool isUnfinished, string expected) =>
        Assert.Equal(expected, Decide(new DisplacementFacts.Asking(isUnfinished)));

    [Theory]
    [InlineData(false, false, "Leave NotDisplaced")]
    [InlineData(true, false, "Leave NotDisplaced")]
    [InlineData(false, true, "Ask UnexplainedRefusal")]
    [InlineData(true, true, "Ask UnexplainedRefusal")]
    public void Other_nodes_are_asked_only_about_a_refused_log(bool isLeaving, bool hasRefusedLog, string expected) =>
        Assert.Equal(expected, Decide(new DisplacementFacts.Refused(isLeaving, hasRefusedLog, Answer: null)));

    [Theory]
    [InlineData(true, true, "SetAside MissedRecovery", "SetAside MissedRecovery")]
    [InlineData(true, false, "Leave OnlyRemoved", "Leave OnlyRemoved")]
    [InlineData(false, true, "Leave UnexplainedRefusal", "SetAside UnexplainedRefusal")]
    [InlineData(false, false, "Leave UnexplainedRefusal", "SetAside UnexplainedRefusal")]
    public void Their_answer_decides_on_a_log_that_is_still_there(bool isRemoved, bool hasMissed, string staying, string leaving)
    {
        var facts = new DisplacementFacts.Refused(IsLeaving: false, HasRefusedLog: true, new(isRemoved, hasMissed));
        Assert.Equal(staying, Decide(facts));
        Assert.Equal(leaving, Decide(facts with { IsLeaving = true }));
        Assert.Equal("Leave NotDisplaced", Decide(facts with { IsLeaving = true, HasRefusedLog = false }));
    }

    private static string Decide(DisplacementFacts facts)
    {
        var (action, reason) = Displacement.Decide(facts);
        return $"{action} {reason}";
    }
}

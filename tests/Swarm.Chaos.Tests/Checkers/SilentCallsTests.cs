using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using static Swarm.Chaos.Tests.Checkers.Ops;

namespace Swarm.Chaos.Tests.Checkers;

public sealed class SilentCallsTests
{
    private static readonly DateTimeOffset Zero = DateTimeOffset.UnixEpoch;

    [Theory]
    [InlineData("xxxxxxxxxx", true)]
    [InlineData("..x..x..x.", true)]
    [InlineData("......xxxx", true)]
    [InlineData("...xx.....", false)]
    [InlineData("xxxx......", false)]
    [InlineData(".......xxx", false)]
    public void Call_is_steady_if_it_repeats_until_the_end_of_the_baseline(string seconds, bool isSteady) =>
        Assert.Equal(isSteady, History(("front", "back", seconds)).Baseline.Count == 1);

    [Theory]
    [InlineData(10_500, "front has not called back since fault 1")]
    [InlineData(14_000, "front has not called back since the baseline")]
    public void Silent_call_belongs_to_the_last_fault_with_an_effect_before_it_was_due(int start, string text)
    {
        var silent = History(("front", "back", "xxxxxxxxxxx")).Silent(At(15), At(20));
        var unfelt = Fault(2, "back", 11_600) with { Unfelt = "it matched no request" };
        var finding = SilentCalls.Judge(silent, [Fault(1, "back", start), unfelt], Zero, Ms(45_000));
        Assert.Equal((Verdict.Unknown, $"{text}, and did not begin again within 45 s"), (finding.Verdict, finding.Summary));
    }

    [Theory]
    [InlineData("standby", "mail", "...............xxxxx", true)]
    [InlineData("standby", "mail", "................x...", false)]
    [InlineData("standby", "mail", "xxxxxxxxxxxxxxxxxxxx", false)]
    [InlineData("leader", "collector", "...............xxxxx", false)]
    public void Only_a_new_steady_caller_takes_the_place_of_a_silent_one(string caller, string server, string seconds, bool isReplaced)
    {
        var history = History(("leader", "mail", "xxxxxxxxxxx"), (caller, server, seconds));
        Assert.Equal(isReplaced, Assert.Single(history.Silent(At(15), At(20))).Successor is not null);
    }

    /// <summary>Each letter stands for a second, and the first ten are the baseline.</summary>
    internal static CallHistory History(params (string From, string To, string Seconds)[] calls)
    {
        var samples =
            from call in calls
            from second in call.Seconds.Index()
            where second.Item == 'x'
            orderby second.Index
            select new CallSample(new Call(call.From, call.To), At(second.Index), At(second.Index + 1), 2);
        var history = new CallHistory([.. samples], []);
        return history with { Baseline = history.Steady(Zero, At(10)) };
    }

    internal static FaultEvent Fault(int number, string service, int start) =>
        new(number, "kill", $"{service}.1 killed", Ms(start), Ms(start + 1000), Skipped: false, Error: null)
        {
            Hits = [new ServiceHit(service, 1, 1)],
        };

    private static DateTimeOffset At(int second) => Zero.AddSeconds(second);
}

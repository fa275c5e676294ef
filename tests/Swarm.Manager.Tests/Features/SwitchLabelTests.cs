using Swarm.Manager.Features.Volumes.Switching;
using Swarm.Model;

namespace Swarm.Manager.Tests.Features;

public sealed class SwitchLabelTests
{
    [Theory]
    [InlineData("after=10s,max-age=1m")]
    [InlineData(" max-age=2h , after=1m30s ")]
    [InlineData("")]
    public void Both_durations_are_accepted_in_any_order(string value) =>
        Assert.Null(Record.Exception(() => SwitchSettings.Check(With(value, standby: "30s"))));

    [Theory]
    [InlineData("true", "30s", "expected two durations such as after=10s,max-age=1m")]
    [InlineData("after=10s", "30s", "expected two durations")]
    [InlineData("after=10s,after=1m", "30s", "expected two durations")]
    [InlineData("after=10,max-age=1m", "30s", "expected two durations")]
    [InlineData("after=9s,max-age=1m", "30s", "the first is at least 10s")]
    [InlineData("after=10s,max-age=1m", "", "needs a standby: also set swarm.volume.standby")]
    [InlineData("after=10s,max-age=1m", "1m", "the standby can be 70s old at the switch")]
    public void A_label_that_could_cause_no_switch_is_refused(string value, string standby, string expected)
    {
        var refusal = Assert.Throws<FormatException>(() => SwitchSettings.Check(With(value, standby)));

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    private static ServiceSpec With(string value, string standby)
    {
        var labels = new Annotations().Labels.Add(SwitchSettings.Label, value).Add("swarm.volume.standby", standby);
        return new() { Annotations = new() { Labels = labels } };
    }
}

using Swarm.Chaos.Checkers;

namespace Swarm.Chaos.Tests.Checkers;

public sealed class NoStackTracesTests
{
    [Fact]
    public void Logged_exception_is_a_violation_and_its_message_alone_is_not()
    {
        var failure = Assert.Throws<FormatException>(() => Guid.Parse("x"));

        Assert.Equal(Verdict.Violated, NoStackTraces.Check([("m1", failure.ToString().ReplaceLineEndings(" "))]).Verdict);
        Assert.Equal(Verdict.Held, NoStackTraces.Check([("m1", $"failed at 10.0.0.1: {failure.Message}")]).Verdict);
    }
}

using Swarm.Chaos.Checkers;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Running;

namespace Swarm.Chaos.Tests.Running;

public sealed class InvariantTests
{
    [Theory]
    [InlineData(0, 1, "same", Verdict.Violated)]
    [InlineData(1, 1, "other", Verdict.Unknown)]
    [InlineData(1, 1, "same", Verdict.Unknown)]
    [InlineData(0, 127, "other", Verdict.Unknown)]
    [InlineData(1, 0, "same", Verdict.Held)]
    public async Task Only_a_new_failure_is_a_violation(int before, int after, string output, Verdict verdict)
    {
        var results = new Queue<(int, string)>([(before, "same"), (after, output)]);
        var invariant = new Invariant(
            new CommandSpec(["check"], null, "/"),
            (_, _) => Task.FromResult(results.Dequeue()),
            TimeProvider.System
        );
        await invariant.TryAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
        Assert.Equal(verdict, (await invariant.CheckAsync(CancellationToken.None)).Verdict);
    }
}

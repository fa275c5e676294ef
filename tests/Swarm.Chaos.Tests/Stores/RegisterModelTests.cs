using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Stores;
using static Swarm.Chaos.Tests.Checkers.Ops;

namespace Swarm.Chaos.Tests.Stores;

public sealed class RegisterModelTests
{
    [Fact]
    public void Stale_read_is_proven_by_three_operations()
    {
        var judged = Judge(Write("a", 0, 1), Write("b", 2, 3), Read("b", 4, 5), Read("a", 1003, 1004));
        Assert.Equal("1 of 2 reads are stale, by up to 1.000 s", judged.Finding.Summary);
        Assert.Equal(["written", "replaced", "stale"], judged.Finding.Details.Select(line => line.Split(':')[0]));
    }

    [Fact]
    public void Register_that_became_empty_is_a_violation() =>
        Assert.Equal(Verdict.Violated, Judge(Write("a", 0, 1), Read(null, 2, 3)).Finding.Verdict);

    [Theory]
    [InlineData(Outcome.Unknown, Verdict.Held)]
    [InlineData(Outcome.Failed, Verdict.Violated)]
    public void Only_a_write_without_an_answer_may_take_effect_later(Outcome outcome, Verdict verdict) =>
        Assert.Equal(verdict, Judge(Write("a", 0, 1, outcome), Write("b", 2, 3), Read("a", 4, 5)).Finding.Verdict);

    [Fact]
    public void Register_that_cannot_be_read_in_the_end_is_unknown() =>
        Assert.Equal(Verdict.Unknown, Judge(Write("a", 0, 1), Read(null, 2, 3) with { Outcome = Outcome.Unknown }).Finding.Verdict);

    [Fact]
    public void Two_swaps_of_one_value_are_found_in_a_long_history()
    {
        Operation[] guilty = [Write("x", 9000, 9001), Cas("x", "y", 9002, 9005), Cas("x", "z", 9003, 9004)];
        var judged = Judge([.. Correct(seed: 1), .. guilty, Read("z", 9006, 9007)]);
        Assert.Equal(Verdict.Violated, judged.Finding.Verdict);
        Assert.Equal(guilty, judged.Anomalies.Keys);
    }

    [Fact]
    public void Correct_register_is_never_blamed() =>
        Assert.All(Enumerable.Range(1, 100), seed => Assert.Equal(Verdict.Held, Judge([.. Correct(seed)]).Finding.Verdict));

    /// <summary>Operations that overlap, on a real variable. Some writes lose their request, and some their answer.</summary>
    private static IEnumerable<Operation> Correct(int seed)
    {
        var (dice, value) = (new SeededRandom((ulong)seed), "first");
        yield return Write(value, 0, 1);
        for (var at = 100; at < 3000; at += 10)
        {
            var (from, to, outcome) = (at - dice.Next(30), at + dice.Next(30), dice.Chance(0.2) ? Outcome.Unknown : Outcome.Ok);
            var operation = dice.Pick([Read(value, from, to), Write($"{at}", from, to, outcome), Cas(value, $"{at}", from, to, outcome)]);
            value = outcome == Outcome.Ok || dice.Chance(0.5) ? operation.Value! : value;
            yield return operation;
        }

        yield return Read(value, 4000, 4001);
    }

    private static Judgement Judge(params Operation[] history) =>
        new RegisterModel(["x"], canSwap: true).Judge("register", [.. history.OrderBy(o => o.Invoked)], [history[^1]], TimeProvider.System);

    private static Operation Write(string value, int from, int to, Outcome outcome = Outcome.Ok) =>
        Cas(null, value, from, to, outcome) with
        {
            Kind = OperationKind.Write,
        };
}

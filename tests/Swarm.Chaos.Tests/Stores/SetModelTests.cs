using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Stores;
using Swarm.Chaos.Tests.Checkers;

namespace Swarm.Chaos.Tests.Stores;

public sealed class SetModelTests
{
    private static readonly Operation[] Adds =
    [
        Add("a", Outcome.Ok),
        Add("b", Outcome.Ok),
        Add("r", Outcome.Failed),
        Add("u", Outcome.Unknown),
    ];

    /// <param name="lists">The values of each member, or "?" for one that does not answer.</param>
    [Theory]
    [InlineData("ab ab", Verdict.Held, "", false)]
    [InlineData("abu ab", Verdict.Held, "", false)]
    [InlineData("a a", Verdict.Violated, "b lost", true)]
    [InlineData("ab a", Verdict.Violated, "b missing on a member", true)]
    [InlineData("abr ab", Verdict.Violated, "r refused but stored", false)]
    [InlineData("a ?", Verdict.Violated, "b lost", true)]
    [InlineData("ab ?", Verdict.Unknown, "", true)]
    [InlineData("? ?", Verdict.Unknown, "", true)]
    public void Final_lists_decide_the_verdict(string lists, Verdict verdict, string anomaly, bool waitsToTheLimit)
    {
        var judged = new SetModel("s").Judge("set", Adds, [.. lists.Split(' ').Select(List)], TimeProvider.System);
        Assert.Equal(verdict, judged.Finding.Verdict);
        Assert.Equal(anomaly, string.Concat(judged.Anomalies.Select(pair => $"{pair.Key.Value} {pair.Value}")));
        Assert.Equal(waitsToTheLimit, judged.Meanwhile is not null);
    }

    [Fact]
    public void Many_lost_writes_are_proven_by_a_few()
    {
        var adds = Enumerable.Range(0, 500).Select(i => Add($"v{i}", Outcome.Ok)).ToList();
        var finding = new SetModel("s").Judge("set", adds, [List("")], TimeProvider.System).Finding;
        Assert.Equal(("500 of 500 acknowledged writes are lost", 4), (finding.Summary, finding.Details.Count));
    }

    [Fact]
    public void Values_are_found_among_other_numbers() =>
        Assert.Equal(["70000001", "70000002"], Sent(2).In("""[{"id":7,"at":1770000003,"day":20261227,"item":"n70000001"},70000002]"""));

    [Theory]
    [InlineData("70000001 70000001", "70000001 70000001")]
    [InlineData("70000001 70000009 79999999", "70000001 70000009 79999999")]
    [InlineData("70000001 71000001", "70000001")]
    [InlineData("70000001 70123456-ab 1.70123456 f70123456", "70000001")]
    [InlineData("70000001 70123456 912345678", "70000001")]
    public void Answer_keeps_its_duplicates_and_strangers_unless_they_may_be_chance(string answer, string values) =>
        Assert.Equal(values, string.Join(' ', Sent(2).In(answer)));

    [Theory]
    [InlineData(20, Verdict.Unknown)]
    [InlineData(35, Verdict.Violated)]
    [InlineData(200, Verdict.Unknown)]
    [InlineData(199, Verdict.Violated)]
    public void List_that_stops_at_a_round_size_is_taken_for_a_page(int size, Verdict verdict)
    {
        var adds = Enumerable
            .Range(0, 300)
            .Select(i => Add($"v{i}", Outcome.Ok) with { Invoked = Ops.Ms(i), Completed = Ops.Ms(i) })
            .ToList();
        var lists = Enumerable
            .Range(4, 3)
            .Select(i => Ops.List(i * 50, i * 50) with { Values = [.. adds.Take(size).Select(add => add.Value!)] })
            .ToList();
        Assert.Equal(verdict, new SetModel("s").Judge("set", [.. adds, .. lists], [lists[^1]], TimeProvider.System).Finding.Verdict);
    }

    [Theory]
    [InlineData("ab", 4000, Verdict.Unknown)]
    [InlineData("ab", 6000, Verdict.Violated)]
    [InlineData("a", 6000, Verdict.Unknown)]
    public void Value_that_was_listed_is_in_no_queue_so_its_loss_is_soon_final(string first, int later, Verdict certain)
    {
        var last = List("a") with { Invoked = Ops.Ms(later), Completed = Ops.Ms(later) };
        var judged = new SetModel("s").Judge("set", [.. Adds, List(first), List("a")], [last], TimeProvider.System);
        Assert.Equal(certain, judged.Certain.Finding.Verdict);
    }

    [Fact]
    public void Values_that_are_always_stored_twice_are_named()
    {
        var judged = new SetModel("s").Judge("set", [.. Adds, List("aabb") with { IsTrial = true }], [List("aabb")], TimeProvider.System);
        Assert.Contains("each value is listed 2 times", judged.Finding.Summary, StringComparison.Ordinal);
    }

    private static StoreValues Sent(int count)
    {
        var values = new StoreValues(0, workloads: 2);
        for (var i = 0; i < count; i++)
        {
            values.Next();
        }

        return values;
    }

    private static Operation Add(string value, Outcome outcome) => Ops.Cas(null, value, 1, 2, outcome) with { Kind = OperationKind.Add };

    private static Operation List(string values) =>
        values == "?"
            ? Ops.List(3, 4) with
            {
                Outcome = Outcome.Unknown,
            }
            : Ops.List(3, 4) with
            {
                Values = [.. values.Select(letter => $"{letter}")],
            };
}

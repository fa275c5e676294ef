using Microsoft.Extensions.Time.Testing;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using static Swarm.Chaos.Tests.Checkers.Ops;

namespace Swarm.Chaos.Tests.Checkers;

public sealed class LinearizableRegistersTests
{
    [Fact]
    public void Sequential_operations_hold() =>
        Assert.Equal(Verdict.Held, Judge(Cas(null, "a", 0, 1), Read("a", 2, 3), Cas("a", "b", 4, 5), Read("b", 6, 7)));

    [Fact]
    public void Read_concurrent_with_a_write_may_return_either_value() =>
        Assert.Equal(
            Verdict.Held,
            Judge(Cas(null, "a", 0, 1), Cas("a", "b", 10, 20), Read("a", 12, 14, client: 2), Read("b", 15, 17, client: 3))
        );

    [Fact]
    public void Stale_read_is_a_violation() =>
        Assert.Equal(Verdict.Violated, Judge(Cas(null, "a", 0, 1), Cas("a", "b", 2, 3), Read("a", 4, 5, client: 2)));

    [Fact]
    public void Old_value_read_after_the_new_one_is_a_violation() =>
        Assert.Equal(
            Verdict.Violated,
            Judge(Cas(null, "a", 0, 1), Cas("a", "b", 10, 40), Read("b", 12, 14, client: 2), Read("a", 15, 17, client: 3))
        );

    [Fact]
    public void Lost_write_is_a_violation() =>
        Assert.Equal(Verdict.Violated, Judge(Cas(null, "a", 0, 1), Cas("a", "b", 2, 3), Cas("a", "c", 4, 5, client: 2), Read("c", 6, 7)));

    [Fact]
    public void Two_successful_writes_on_the_same_value_are_a_violation() =>
        Assert.Equal(Verdict.Violated, Judge(Cas(null, "a", 0, 1), Cas("a", "b", 10, 20), Cas("a", "c", 10, 20, client: 2)));

    [Theory]
    [InlineData(Outcome.Ok, Verdict.Violated)]
    [InlineData(Outcome.Unknown, Verdict.Held)]
    [InlineData(Outcome.Failed, Verdict.Held)]
    public void Only_one_of_two_equal_writes_may_win(Outcome second, Verdict expected) =>
        Assert.Equal(
            expected,
            Judge(Cas(null, "0", 0, 1), Cas("0", "1", 10, 20), Cas("0", "1", 9, 20, second, client: 2), Read("1", 21, 22))
        );

    [Fact]
    public void Value_that_was_never_written_is_a_violation() =>
        Assert.Equal(Verdict.Violated, Judge(Cas(null, "a", 0, 1), Read("ghost", 2, 3)));

    [Fact]
    public void Missing_register_is_a_violation() => Assert.Equal(Verdict.Violated, Judge(Cas(null, "a", 0, 1), Read(null, 2, 3)));

    [Fact]
    public void Value_read_before_its_write_is_a_violation() =>
        Assert.Equal(Verdict.Violated, Judge(Cas(null, "a", 0, 1), Read("b", 2, 3), Cas("a", "b", 4, 5)));

    [Fact]
    public void Refused_write_that_took_effect_is_a_violation() =>
        Assert.Equal(Verdict.Violated, Judge(Cas(null, "a", 0, 1), Cas("a", "b", 2, 3, Outcome.Failed), Read("b", 4, 5)));

    [Fact]
    public void Unknown_write_may_take_effect_late() =>
        Assert.Equal(Verdict.Held, Judge(Cas(null, "a", 0, 1), Cas("a", "b", 2, 3, Outcome.Unknown), Read("a", 4, 5), Read("b", 50, 51)));

    [Fact]
    public void Unknown_write_may_never_take_effect() =>
        Assert.Equal(
            Verdict.Held,
            Judge(Cas(null, "a", 0, 1), Cas("a", "b", 2, 3, Outcome.Unknown), Read("a", 4, 5), Cas("a", "c", 6, 7), Read("c", 8, 9))
        );

    [Fact]
    public void Unknown_write_takes_effect_at_most_once() =>
        Assert.Equal(
            Verdict.Violated,
            Judge(Cas(null, "a", 0, 1), Cas("a", "b", 2, 3, Outcome.Unknown), Read("b", 4, 5), Cas("b", "c", 6, 7), Read("b", 8, 9))
        );

    [Fact]
    public void Unknown_write_observed_only_by_another_unknown_write_counts() =>
        Assert.Equal(
            Verdict.Held,
            Judge(Cas(null, "a", 0, 1), Cas("a", "b", 2, 3, Outcome.Unknown), Cas("b", "c", 4, 5, Outcome.Unknown), Read("c", 6, 7))
        );

    [Fact]
    public void Unknown_write_does_not_take_effect_before_its_call() =>
        Assert.Equal(Verdict.Violated, Judge(Cas(null, "a", 0, 1), Read("b", 2, 3), Cas("a", "b", 4, 5, Outcome.Unknown)));

    [Fact]
    public void Registers_are_checked_separately()
    {
        var finding = Check(Cas(null, "a", 0, 1), Cas(null, "b", 0, 1, key: "y"), Read("a", 2, 3), Read("ghost", 2, 3, key: "y"));
        Assert.Equal(Verdict.Violated, finding.Verdict);
        Assert.StartsWith("y: ", finding.Details[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Finding_names_the_operation_that_cannot_be_placed()
    {
        var finding = Check(Cas(null, "a", 0, 1), Cas("a", "b", 2, 3), Read("a", 4, 5, client: 7));
        Assert.Contains("client 7 Read x a", finding.Details[0], StringComparison.Ordinal);
        Assert.Contains("holds 'b'", finding.Details[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Empty_history_is_unknown() => Assert.Equal(Verdict.Unknown, Judge());

    [Fact]
    public void Search_that_reaches_its_step_limit_is_unknown()
    {
        var checker = new LinearizableRegisters(new SearchBound(3, TimeSpan.FromHours(1)), new FakeTimeProvider());
        Assert.Equal(Verdict.Unknown, checker.Check(Of(Cas(null, "a", 0, 1), Read("a", 2, 3), Read("a", 4, 5), Read("a", 6, 7))).Verdict);
    }

    [Fact]
    public void Search_that_reaches_its_time_limit_is_unknown()
    {
        var time = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromSeconds(2) };
        var checker = new LinearizableRegisters(new SearchBound(long.MaxValue, TimeSpan.FromSeconds(1)), time);
        Assert.Equal(Verdict.Unknown, checker.Check(Of(Cas(null, "a", 0, 1), Read("a", 2, 3))).Verdict);
    }

    private static Verdict Judge(params Operation[] operations) => Check(operations).Verdict;

    private static Finding Check(params Operation[] operations) =>
        new LinearizableRegisters(SearchBound.Default, TimeProvider.System).Check(Of(operations));
}

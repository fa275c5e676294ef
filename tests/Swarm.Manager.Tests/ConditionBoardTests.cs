using Microsoft.Extensions.Time.Testing;
using Swarm.Model;

namespace Swarm.Manager.Tests;

public sealed class ConditionBoardTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Condition_appears_after_the_delay_keeps_its_start_and_ends_with_its_section()
    {
        var board = new ConditionBoard(_time);
        var section = board.OpenSection();
        var start = _time.GetUtcNow();
        section.Raise(Condition.Failure("ports", "80", "taken", "free it"));
        Assert.Empty(board.Current);

        _time.Advance(ConditionBoard.Delay);
        section.Replace("ports", [Condition.Failure("ports", "80", "taken\nby \e[2J", "free it")]);
        Assert.Equal(("taken by  [2J", start), board.Current.Select(one => (one.Message, one.Since)).Single());
        section.Close();
        Assert.Empty(board.Current);
    }

    [Fact]
    public void Incident_clears_a_minute_after_its_last_occurrence()
    {
        var board = new ConditionBoard(_time);
        var incident = Condition.OfLoop("scheduler", new InvalidOperationException());
        board.RaiseIncident(incident);
        _time.Advance(ConditionBoard.IncidentTime);
        board.RaiseIncident(incident);
        _time.Advance(ConditionBoard.IncidentTime);
        Assert.Single(board.Current);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(board.Current);
    }

    [Fact]
    public void Warnings_give_way_to_failures_at_the_limit()
    {
        var board = new ConditionBoard(_time);
        board.Replace("a", Enumerable.Range(0, 100).Select(number => Condition.Warning("a", $"{number}", "", "")));
        board.Raise(Condition.Failure("z", "", "", ""));
        _time.Advance(ConditionBoard.Delay);
        Assert.Equal((Condition.MaxPerNode, "z"), (board.Current.Length, board.Current[0].Topic));
    }
}

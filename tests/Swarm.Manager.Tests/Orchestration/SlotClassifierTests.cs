using Swarm.Manager.History;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration;

/// <summary>The class of a slot with one running task, after some events. The loops run only for "act", and agents too for "run".</summary>
public sealed class SlotClassifierTests
{
    private readonly ServiceCluster _cluster = new(nodes: 1);

    [Theory]
    [InlineData(ServiceMode.Replicated, "wait", "Steady Updated")]
    [InlineData(ServiceMode.Replicated, "crash", "Ended Starting")]
    [InlineData(ServiceMode.Replicated, "update", "Outdated Outdated")]
    [InlineData(ServiceMode.Replicated, "update act", "Outdated Preparing")]
    [InlineData(ServiceMode.Replicated, "update run", "Steady Monitored")]
    [InlineData(ServiceMode.Replicated, "update run wait act", "Steady Updated")]
    [InlineData(ServiceMode.Replicated, "update run crash act", "Steady Failed")]
    [InlineData(ServiceMode.Replicated, "pause update act", "Outdated Unavailable")]
    [InlineData(ServiceMode.Replicated, "down", "Silent Starting")]
    [InlineData(ServiceMode.Replicated, "down act", "Silent Unavailable")]
    [InlineData(ServiceMode.Replicated, "blackout", "Awaited Unavailable")]
    [InlineData(ServiceMode.Replicated, "blackout drain", "Silent Starting")]
    [InlineData(ServiceMode.Replicated, "blackout drain wait", "Evicted Updated")]
    [InlineData(ServiceMode.Replicated, "blackout wait", "Silent Starting")]
    [InlineData(ServiceMode.Replicated, "drain", "Leaving Updated")]
    [InlineData(ServiceMode.Replicated, "drain wait", "Evicted Updated")]
    [InlineData(ServiceMode.Replicated, "crash act drain", "Evicted Starting")]
    [InlineData(ServiceMode.Replicated, "crash act wait act start drain", "Evicted Starting")]
    [InlineData(ServiceMode.ReplicatedJob, "drain", "Held Updated")]
    [InlineData(ServiceMode.Global, "down", "Steady Unavailable")]
    [InlineData(ServiceMode.Global, "pause", "Steady Updated")]
    [InlineData(ServiceMode.Global, "down update", "Steady Unavailable")]
    [InlineData(ServiceMode.Global, "pause update", "Steady Unavailable")]
    [InlineData(ServiceMode.Global, "exclude", "Excluded Outdated")]
    public void Slot_has_one_condition_and_one_progress(ServiceMode mode, string events, string expected)
    {
        var state = After(mode, events);
        Assert.Equal(expected, $"{state.Condition} {state.Progress}");
    }

    [Theory]
    [InlineData("update act", "replaced by an update")]
    [InlineData("update run rollback", "replaced by a rollback")]
    [InlineData("relocate", "moved by a rebalance")]
    [InlineData("down drain", "was drained")]
    public void Task_that_is_to_leave_says_why(string events, string reason) =>
        Assert.EndsWith(reason, After(ServiceMode.Replicated, events).Reason);

    [Theory]
    [InlineData("wait", null)]
    [InlineData("blackout", 45.0)]
    [InlineData("drain", 300.0)]
    public void State_says_when_it_ends_by_time_alone(string events, double? seconds) =>
        Assert.Equal(seconds, (After(ServiceMode.Replicated, events).Deadline - Now) is { } left ? Math.Round(left.TotalSeconds) : null);

    [Fact]
    public void Trial_of_a_new_task_does_not_end_while_its_node_is_silent()
    {
        _cluster.Create(new ServiceSpec());

        Array.ForEach("update run suspect act wait act".Split(' '), name => Event(name)());
        Assert.Equal(UpdateState.Updating, _cluster.Service.UpdateStatus!.State);

        Array.ForEach(["return", "act"], name => Event(name)());
        Assert.Equal(UpdateState.Completed, _cluster.Service.UpdateStatus!.State);
    }

    [Fact]
    public void Rebalance_that_found_no_node_is_in_progress_again_when_there_is_one()
    {
        _cluster.Create(new ServiceSpec());

        Array.ForEach("pause relocate act wait act".Split(' '), name => Event(name)());
        Assert.Equal(UpdateState.Completed, _cluster.Service.UpdateStatus!.State);

        _cluster.Loops.Node("node1");
        _cluster.Loops.Settle();
        Assert.Equal("rebalance in progress", _cluster.Service.UpdateStatus!.Message);
    }

    [Fact]
    public void Replacement_leaves_no_room_for_a_third_task_in_the_smallest_batch()
    {
        _cluster.Create(new ServiceSpec());
        var pass = new ServicePass(_cluster.Loops.View, _cluster.Service, new ChangeBatch(1), new(new Random(1)), new(), default, Now);

        pass.Replace(pass.Slots.Values.Single(), "", TaskState.Ready, model: null);

        Assert.Equal((2, 0), (pass.Batch.Transaction.Count, pass.Batch.Room));
    }

    private DateTimeOffset Now => _cluster.Loops.View.Now;

    private SlotState After(ServiceMode mode, string events)
    {
        _cluster.Create(new ServiceSpec { Mode = mode, TotalCompletions = 1 });
        Array.ForEach(events.Split(' '), name => Event(name)());

        var pass = new ServicePass(_cluster.Loops.View, _cluster.Service, new ChangeBatch(1), new(new Random(1)), new(), default, Now);
        var state = SlotClassifier.Classify(pass, pass.Slots.Values.Single());
        Assert.Null(pass.Deadline);
        return state;
    }

    private Action Event(string name) =>
        name switch
        {
            "act" => _cluster.Loops.Settle,
            "run" => _cluster.CatchUp,
            "wait" => () => _cluster.Loops.Time.Advance(TimeSpan.FromMinutes(5)),
            "crash" => () => _cluster.Loops.Report(_cluster.Running.Single(), TaskState.Failed),
            "update" => () => _cluster.Update(spec => spec with { Task = new() { ForceUpdate = 1 } }),
            "start" => () => _cluster.Loops.Report(_cluster.Live.Single(), TaskState.Starting),
            "rollback" => () =>
                _cluster.Loops.Write(change =>
                    change.Update(Revisions.Return(_cluster.Service, WayBack.Of(_cluster.Service)!.Spec, new() { To = 1 }, Now))
                ),
            "relocate" => () => _cluster.Loops.Write(change => change.Update(_cluster.Running.Single() with { IsRelocating = true })),
            "exclude" => () =>
                _cluster.Update(spec => spec with { Task = new() { Placement = new() { Constraints = ["node.id==other"] } } }),
            "suspect" => () => Change(node => node with { Status = new() { State = NodeState.Suspect } }),
            "return" => () => Change(node => node with { Status = new() { State = NodeState.Ready } }),
            "down" or "blackout" => () =>
                Change(node =>
                    node with
                    {
                        Status = new()
                        {
                            State = NodeState.Down,
                            Since = Now,
                            IsAwaited = name == "blackout",
                        },
                    }
                ),
            _ => () => Change(node => node with { Spec = new() { Availability = Enum.Parse<NodeAvailability>(name, ignoreCase: true) } }),
        };

    private void Change(Func<Node, Node> change) => _cluster.Loops.Node("node0", change);
}

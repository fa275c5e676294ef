using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent.Tests;

/// <summary>The agent during changes of managers, and after a restart of its daemon or machine.</summary>
public sealed class AgentSessionTests : IAsyncLifetime
{
    private readonly AgentNode _node = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Restarted_daemon_adopts_its_containers_and_starts_none_twice()
    {
        _node.Manager.Assign(AgentNode.Assigned("t"));
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Running);
        await _node.StopDaemonAsync();
        Assert.Equal(["t"], _node.Containers.Running);

        // This also works without a manager.
        _node.Manager.IsReachable = false;
        _node.Start();
        _node.Containers.End("t", 7);
        _node.Manager.IsReachable = true;
        await _node.ReachesAsync("t", TaskState.Failed);
        Assert.Single(_node.Containers.Calls, call => call == "start t");
        Assert.Equal(7, _node.Manager.LastOf("t")!.Container!.ExitCode);
    }

    [Fact]
    public async Task Restarted_session_reports_the_current_state_of_the_node()
    {
        _node.Manager.Assign(AgentNode.Assigned("t"));
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Running);
        Assert.Empty(_node.Manager.Request!.Attachments);
        _node.Attachments = [new ContainerAttachment { TaskId = "place" }];
        _node.Agent.RestartSession();
        await _node.UntilAsync("the manager receives the attachment", () => _node.Manager.Request.Attachments.Length == 1);
        Assert.Equal(2, _node.Manager.Sessions);
        Assert.Single(_node.Containers.Calls, call => call == "start t");
    }

    [Fact]
    public async Task Tasks_running_during_a_power_failure_have_failed_and_are_not_restarted()
    {
        _node.Manager.Assign(AgentNode.Assigned("t"));
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Running);
        await _node.StopDaemonAsync();
        _node.Containers.PowerCut();
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Failed);
        var status = _node.Manager.LastOf("t")!;
        Assert.Equal(("the node restarted while the task ran", true), (status.Error, status.IsExitUnknown));
        Assert.Single(_node.Containers.Calls, call => call == "start t");
    }

    [Fact]
    public async Task Assignments_are_executed_without_a_manager_and_reported_later()
    {
        _node.Containers.Pulls = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _node.Manager.Assign(AgentNode.Assigned("t"));
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Preparing);
        _node.Manager.IsReachable = false;
        _node.Manager.EndSession();
        _node.Containers.Pulls.SetResult();
        await _node.UntilAsync("the container runs", () => _node.Containers.Running.Count == 1);
        Assert.DoesNotContain(TaskState.Running, _node.Manager.StatesOf("t"));
        _node.Manager.IsReachable = true;
        await _node.ReachesAsync("t", TaskState.Running);
        Assert.Equal(2, _node.Manager.Sessions);
    }

    [Fact]
    public async Task Unacknowledged_status_is_reported_again()
    {
        _node.Manager.LostResponses = int.MaxValue;
        _node.Manager.Assign(AgentNode.Assigned("t"));
        _node.Start();
        await _node.UntilAsync("the status was reported three times", () =>
            _node.Manager.StatesOf("t").Count(state => state == TaskState.Running) >= 3
        );
        _node.Manager.LostResponses = 0;
        await _node.UntilAsync("the status is reported again", () => _node.Manager.Reports > 3);
        var (reports, sessions) = (_node.Manager.Reports, _node.Manager.Sessions);
        _node.Containers.End("t", 0);
        await _node.ReachesAsync("t", TaskState.Complete);

        // Acknowledged statuses are not reported again, and the session stays open.
        Assert.InRange(_node.Manager.Reports, reports, reports + 2);
        Assert.InRange(_node.Manager.Sessions, sessions, sessions + 1);
    }

    [Fact]
    public async Task Session_ends_if_the_manager_does_not_respond_to_heartbeats()
    {
        _node.Start();
        await _node.UntilAsync("a session is open", () => _node.Manager.Sessions == 1);
        _node.Manager.AnswersHeartbeats = false;
        await _node.UntilAsync("another session is open", () => _node.Manager.Sessions == 2);
    }

    [Fact]
    public async Task Daemon_stops_cleanly_even_if_its_manager_is_lost_at_that_moment()
    {
        _node.Manager.AnswersHeartbeats = false;
        _node.Manager.LosesConnections = true;
        _node.Start();
        await _node.UntilAsync("the agent waits for a response", () => _node.Manager.Heartbeats == 1);
        await _node.StopDaemonAsync();
    }

    [Fact]
    public async Task Task_unknown_to_the_managers_is_removed()
    {
        _node.Containers.AddExisting("stranger", running: true);
        _node.Manager.Assign(AgentNode.Assigned("t"));
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Running);
        await _node.UntilAsync("the unknown task was removed", () => _node.Containers.All.SequenceEqual(["t"]));
        Assert.Contains("stop stranger", _node.Containers.Calls);
    }

    [Fact]
    public async Task Task_that_has_ended_according_to_the_managers_is_not_restarted_by_an_agent_without_a_journal()
    {
        _node.Manager.Assign(
            AgentNode.Assigned("t") with
            {
                Status = new Model.TaskStatus { State = TaskState.Orphaned },
            },
            AgentNode.Assigned("u")
        );
        _node.Start();
        await _node.ReachesAsync("u", TaskState.Running);
        Assert.DoesNotContain(_node.Containers.Calls, call => call is "prepare t" or "start t");
    }

    [Fact]
    public async Task Task_replaced_on_another_node_is_stopped_when_the_node_returns()
    {
        _node.Manager.Assign(AgentNode.Assigned("t"));
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Running);
        _node.Manager.IsReachable = false;
        _node.Manager.EndSession();
        _node.Manager.Assign(AgentNode.Assigned("t", TaskState.Shutdown));
        Assert.Equal(["t"], _node.Containers.Running);
        _node.Manager.IsReachable = true;
        await _node.ReachesAsync("t", TaskState.Shutdown);
        Assert.Empty(_node.Containers.Running);
    }

    [Fact]
    public async Task Leaving_node_removes_all_tasks_and_accepts_no_others()
    {
        _node.Manager.Assign(AgentNode.Assigned("a"), AgentNode.Assigned("b"));
        _node.Start();
        await _node.UntilAsync("both run", () => _node.Containers.Running.Count == 2);
        await _node.Agent.RemoveAllAsync(CancellationToken.None);
        Assert.Empty(_node.Containers.All);
        _node.Manager.Assign(AgentNode.Assigned("c"));
        _node.Manager.EndSession();
        await _node.UntilAsync("another session is open", () => _node.Manager.Sessions == 2);
        await _node.StopDaemonAsync();
        Assert.DoesNotContain("prepare c", _node.Containers.Calls);
        Assert.Empty(_node.LoadJournal());
    }

    [Theory]
    [InlineData(RpcStatus.NotFound)]
    [InlineData(RpcStatus.PermissionDenied)] // its certificate is no longer accepted
    public async Task Node_that_is_refused_without_a_recorded_removal_is_notified_and_keeps_its_tasks(RpcStatus refusal)
    {
        _node.Manager.Assign(AgentNode.Assigned("t"));
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Running);
        _node.Manager.Refusal = refusal;
        _node.Manager.EndSession();
        await _node.UntilAsync("the agent reports that its node was removed", () =>
            _node.ClusterUpdates.ToList().Exists(update => update.Removed)
        );
        await _node.PassAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(["t"], _node.Containers.Running);
    }

    [Fact]
    public async Task Leaving_ends_although_a_container_cannot_be_stopped()
    {
        _node.Manager.Assign(
            AgentNode.Assigned("stuck", container: new ContainerSpec { Image = "busybox", StopGracePeriod = TimeSpan.Zero })
        );
        _node.Start();
        await _node.ReachesAsync("stuck", TaskState.Running);
        _node.Containers.FailingStops = int.MaxValue;
        var leaving = _node.Agent.RemoveAllAsync(CancellationToken.None);
        await _node.UntilAsync("the node has left", () => leaving.IsCompleted);
        await leaving;
        Assert.Equal(["stuck"], _node.Containers.Running);
    }
}

using Swarm.Model;

namespace Swarm.Agent.Tests;

/// <summary>An agent whose journal is on a full file system.</summary>
public sealed class FullDiskTests : IAsyncLifetime
{
    /// <summary>Larger than a page, so that every write needs additional space.</summary>
    private static readonly ContainerSpec Large = new() { Image = "busybox", Args = [new string('x', 5000)] };

    private readonly SmallDisk _disk = new(kibibytes: 256);
    private readonly AgentNode _node;

    public FullDiskTests() => _node = new AgentNode(_disk.Folder);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _disk.Dispose();
    }

    [Fact]
    public async Task Task_is_stopped_and_removed_on_a_full_disk_and_the_session_stays_open()
    {
        await RunAsync("t");
        _disk.Fill();
        _node.Manager.Assign(AgentNode.Assigned("t", TaskState.Shutdown, Large));
        await _node.ReachesAsync("t", TaskState.Shutdown);
        Assert.Empty(_node.Containers.Running);
        _node.Manager.Drop("t");
        await _node.UntilAsync("its container was removed", () => _node.Containers.All.Count == 0);
        Assert.Equal(1, _node.Manager.Sessions);
    }

    [Fact]
    public async Task Task_that_cannot_be_stored_is_rejected_and_the_others_keep_running()
    {
        await RunAsync("t");
        _disk.Fill();
        _node.Manager.Assign(AgentNode.Assigned("t", container: Large), AgentNode.Assigned("u", container: Large));
        await _node.ReachesAsync("u", TaskState.Rejected);
        const string Reason = "the node cannot store the task: no space left on device";
        Assert.StartsWith(Reason, _node.Manager.LastOf("u")!.Error, StringComparison.Ordinal);
        Assert.Equal(["t"], _node.Containers.Running);
        Assert.Equal(1, _node.Manager.Sessions);
        _disk.Free();
        _node.Manager.Assign(AgentNode.Assigned("t", container: Large), AgentNode.Assigned("v", container: Large));
        await _node.ReachesAsync("v", TaskState.Running);
        Assert.DoesNotContain("prepare u", _node.Containers.Calls);
    }

    [Fact]
    public async Task Result_of_a_task_is_reported_on_a_full_disk()
    {
        await RunAsync("t");
        _disk.Fill();
        _node.Containers.End("t", 3);
        await _node.ReachesAsync("t", TaskState.Failed);
        Assert.Equal(1, _node.Manager.Sessions);
    }

    [Fact]
    public async Task Daemon_starting_on_a_full_disk_restarts_no_tasks()
    {
        await RunAsync("ended", "running");
        _disk.Fill();
        _node.Containers.End("ended", 3);
        await _node.ReachesAsync("ended", TaskState.Failed);
        await _node.StopDaemonAsync();
        _node.Manager.Drop("ended");
        _node.Start();
        await _node.UntilAsync("the ended task was removed", () => _node.Containers.All.SequenceEqual(["running"]));
        await _node.ReachesAsync("running", TaskState.Running);
        Assert.Equal(2, _node.Containers.Calls.Count(call => call.StartsWith("start ", StringComparison.Ordinal)));
    }

    [Fact]
    public void Journal_without_room_for_a_result_forgets_the_earlier_state_until_there_is_space()
    {
        using var journal = new FileJournal(_disk.Folder);
        var task = AgentNode.Assigned("t");
        journal.Load();
        journal.Keep([task]);
        _disk.Fill();
        journal.Update(
            [
                task with
                {
                    Status = new() { State = TaskState.Failed, Error = Large.Args[0] },
                },
            ],
            durable: true
        );
        Assert.Empty(File.ReadAllBytes($"{_disk.Folder}/tasks.log"));

        _disk.Free();
        journal.Keep([AgentNode.Assigned("u")]);
        journal.Dispose();
        Assert.Equal([TaskState.Assigned, TaskState.Failed], _node.LoadJournal().Select(stored => stored.Status.State).Order());
    }

    private async Task RunAsync(params string[] tasks)
    {
        _node.Manager.Assign([.. tasks.Select(id => AgentNode.Assigned(id, container: Large))]);
        _node.Start();
        foreach (var id in tasks)
        {
            await _node.ReachesAsync(id, TaskState.Running);
        }
    }
}

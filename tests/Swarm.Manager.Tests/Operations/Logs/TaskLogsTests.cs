using System.Text;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;
using static Swarm.Manager.Tests.Operations.Logs.ScriptedNodeWork;

namespace Swarm.Manager.Tests.Operations.Logs;

public sealed class TaskLogsTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly FakeTimeProvider _time = new();
    private readonly MemoryStore _store;
    private readonly ScriptedNodeWork _nodes = new();
    private readonly CancellationTokenSource _limit = new(Limit);

    public TaskLogsTests()
    {
        _store = new MemoryStore(_time);
        Write(transaction =>
        {
            transaction.Create(new Service { Id = "service" });
            foreach (var node in new[] { "a", "b" })
            {
                transaction.Create(
                    new Node
                    {
                        Id = node,
                        Status = new NodeStatus { State = NodeState.Ready, Address = "127.0.0.1" },
                        Description = new NodeDescription { Hostname = node },
                    }
                );
                transaction.Create(TaskOn(node));
            }

            return transaction;
        });
    }

    public void Dispose() => _limit.Dispose();

    [Fact]
    public async Task Lines_of_all_nodes_are_sorted_by_time()
    {
        _nodes.Logs = (node, _, _) =>
            node == "a"
                ? Of(Batch(false, (1, "one"), (4, "four")), Batch(true, (6, "six")))
                : Of(Batch(false, (2, "two")), Batch(true, (3, "three"), (5, "five")));
        var (lines, missing) = await AllAsync();
        Assert.Equal(["one", "two", "three", "four", "five", "six"], lines);
        Assert.Empty(missing);
    }

    [Fact]
    public async Task Unresponsive_node_is_reported_and_the_others_are_read()
    {
        _nodes.Logs = (node, _, _) => node == "a" ? Of(Batch(true, (1, "one"))) : ThenBroken(Batch(false, (2, "two")));
        var (lines, missing) = await AllAsync();
        Assert.Equal(["one", "two"], lines);
        Assert.Equal("task web.b: node b is not available", Assert.Single(missing));
    }

    [Fact]
    public async Task Node_that_is_down_is_not_contacted()
    {
        Write(transaction => transaction.Update(_store.View.Nodes.Find("b")! with { Status = new NodeStatus { State = NodeState.Down } }));
        _nodes.Logs = (node, _, _) =>
            node == "a" ? Of(Batch(true, (1, "one"))) : throw new InvalidOperationException("the node was contacted");
        var (lines, missing) = await AllAsync();
        Assert.Equal(["one"], lines);
        Assert.Equal("task web.b: node b is not available", Assert.Single(missing));
    }

    [Fact]
    public async Task Following_includes_new_tasks_and_ends_with_the_service()
    {
        _nodes.Logs = (node, _, cancellation) =>
            node == "c" ? Of(Batch(true, (9, "of the new one"))) : ThenSilent(Batch(true, (1, node)), cancellation);
        await using var lines = Follow().GetAsyncEnumerator(_limit.Token);
        Assert.Equal(["a", "b"], new[] { await NextAsync(lines), await NextAsync(lines) }.Order());
        Write(transaction =>
            transaction
                .Create(
                    new Node
                    {
                        Id = "c",
                        Status = new NodeStatus { State = NodeState.Ready, Address = "127.0.0.1" },
                    }
                )
                .Create(TaskOn("c"))
        );
        Assert.Equal("of the new one", await NextAsync(lines));
    }

    [Theory]
    [InlineData(8)]
    [InlineData(7)]
    [InlineData(2)]
    public async Task Following_reconnects_to_a_node_and_continues_after_the_last_line(int secondOfNext)
    {
        var requests = new List<TaskLogRequest>();
        _nodes.Logs = (node, request, cancellation) =>
        {
            if (node == "a")
            {
                return ThenSilent(Batch(true), cancellation);
            }

            requests.Add(request);
            return requests.Count < 3
                ? ThenBroken(requests.Count == 1 ? Batch(true, (7, "before")) : Batch(true))
                : ThenSilent(Batch(true, (7, "before"), (secondOfNext, "after")), cancellation);
        };
        await using var lines = Follow().GetAsyncEnumerator(_limit.Token);
        Assert.Equal("before", await NextAsync(lines));
        Assert.Equal("warning: node b is not available: lines may be missing or late\n", await NextAsync(lines));
        Assert.Equal("after", await NextInTimeAsync(lines));
        Assert.All(requests.Skip(1), request => Assert.Equal((At(7), null), (request.Since!.Value, request.Tail)));
    }

    [Fact]
    public async Task Following_retries_until_the_container_has_started()
    {
        var requests = 0;
        _nodes.Logs = (node, _, cancellation) =>
            node == "a" && Interlocked.Increment(ref requests) == 1 ? Of() : ThenSilent(Batch(true, (1, node)), cancellation);
        await using var lines = Follow().GetAsyncEnumerator(_limit.Token);
        Assert.Equal(["a", "b"], new[] { await NextInTimeAsync(lines), await NextInTimeAsync(lines) }.Order());
    }

    [Fact]
    public async Task Task_that_never_started_has_no_log()
    {
        Write(transaction => transaction.Update(_store.View.Tasks.Find("task-b")! with { Status = new() { State = TaskState.Preparing } }));
        _nodes.Logs = (node, _, _) =>
            node == "a" ? Of(Batch(true, (1, "one"))) : throw new InvalidOperationException("the node was contacted");
        var (lines, missing) = await AllAsync();
        Assert.Equal(["one"], lines);
        Assert.Empty(missing);
    }

    [Theory]
    [InlineData(TaskState.Shutdown, "")]
    [InlineData(TaskState.Running, "task web.b: no container of task task-b on this node")]
    public async Task Log_of_a_removed_container_is_missing_only_while_its_task_runs(TaskState state, string expected)
    {
        Write(transaction =>
            transaction.Update(
                _store.View.Tasks.Find("task-b")! with
                {
                    Status = new()
                    {
                        State = state,
                        Container = new ContainerStatus { ContainerId = "b" },
                    },
                }
            )
        );
        _nodes.Logs = (node, _, _) =>
            node == "a" ? Of(Batch(true, (1, "one"))) : throw new RpcFault(RpcStatus.NotFound, "no container of task task-b on this node");
        var (lines, missing) = await AllAsync();
        Assert.Equal(["one"], lines);
        Assert.Equal(expected, string.Concat(missing));
    }

    [Fact]
    public async Task Ended_task_of_a_removed_node_has_no_log_to_miss()
    {
        Write(transaction =>
            transaction
                .Update(
                    _store.View.Tasks.Find("task-b")! with
                    {
                        Status = new()
                        {
                            State = TaskState.Failed,
                            Container = new ContainerStatus { ContainerId = "b" },
                        },
                    }
                )
                .Delete(_store.View.Nodes.Find("b")!)
        );
        _nodes.Logs = (_, _, _) => Of(Batch(true, (1, "one")));
        var (lines, missing) = await AllAsync();
        Assert.Equal(["one"], lines);
        Assert.Empty(missing);
    }

    [Fact]
    public async Task Log_of_a_task_that_may_still_run_on_a_removed_node_is_missing()
    {
        Write(transaction => transaction.Delete(_store.View.Nodes.Find("b")!));
        _nodes.Logs = (_, _, _) => Of(Batch(true, (1, "one")));
        var (_, missing) = await AllAsync();
        Assert.Equal("task web.b: node b is no longer part of the swarm", Assert.Single(missing));
    }

    private static SwarmTask TaskOn(string node) =>
        new()
        {
            Id = "task-" + node,
            Name = "web." + node,
            ServiceId = "service",
            NodeId = node,
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Running },
        };

    private void Write(Func<StoreTransaction, StoreTransaction> change) =>
        Assert.True(_store.CommitAsync(change(new StoreTransaction()), CancellationToken.None).Result.IsCommitted);

    private IAsyncEnumerable<TaskLogLine> Follow() =>
        new TaskLogs(_store, _nodes, _time).OfServiceAsync(
            "service",
            new TaskLogOptions(true, true, Follow: true, null, null, Tail: 5),
            missing => Assert.Fail(missing),
            _limit.Token
        );

    private async Task<(IReadOnlyList<string> Lines, IReadOnlyList<string> Missing)> AllAsync()
    {
        var (lines, missing) = (new List<string>(), new List<string>());
        await foreach (
            var line in new TaskLogs(_store, _nodes, _time).OfServiceAsync(
                "service",
                new TaskLogOptions(true, true, Follow: false, null, null, null),
                missing.Add,
                _limit.Token
            )
        )
        {
            lines.Add(Encoding.UTF8.GetString(line.Text.Span));
        }

        return (lines, missing);
    }

    /// <summary>Like <see cref="NextAsync"/>, while time advances.</summary>
    private async Task<string> NextInTimeAsync(IAsyncEnumerator<TaskLogLine> lines)
    {
        var next = NextAsync(lines);
        while (!next.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.WhenAny(next, Task.Delay(TimeSpan.FromMilliseconds(1), _limit.Token));
        }

        return await next;
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<TaskLogLine> lines)
    {
        Assert.True(await lines.MoveNextAsync());
        return Encoding.UTF8.GetString(lines.Current.Text.Span);
    }
}

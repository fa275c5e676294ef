using Swarm.Manager.Allocation;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Tests.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;

namespace Swarm.Manager.Tests.Features.Scaling;

/// <summary>The load is a total, which the running tasks share evenly.</summary>
public sealed class AutoscalerTests
{
    private readonly ServiceCluster _cluster = new(nodes: 2);
    private readonly ScriptedNodeWork _nodes = new();
    private readonly Dictionary<string, TimeSpan> _cpuTimes = [];
    private Autoscaler _scaler;
    private (double Cpus, long Memory, long Requests) _load;
    private long _requestsPerNode;
    private string? _silent;

    public AutoscalerTests()
    {
        _scaler = NewScaler();
        _nodes.Load = (node, _) => node == _silent ? throw new RpcFault(RpcStatus.Unavailable, "no response") : Task.FromResult(Read(node));
    }

    private ulong Replicas => _cluster.Service.Spec.Replicas;

    [Fact]
    public async Task Sustained_load_adds_replicas_in_bounded_steps_up_to_the_maximum()
    {
        Create("=1-12 .cpu=0.5", replicas: 1);
        _load.Cpus = 40;

        Assert.Equal([1, 5, 10, 12], await RunAsync(seconds: 120));
        Assert.Equal((10ul, 12ul, "cpu is 4 per replica, target 0.5"), (Scale.From, Scale.To, Scale.Reason));
        Assert.Equal(12, _cluster.Running.Count());
    }

    [Fact]
    public async Task Short_burst_and_load_near_the_target_change_nothing()
    {
        Create("=1-10 .cpu=0.5", replicas: 2);
        foreach (var (cpus, seconds) in new[] { (1.05, 60), (5, 10), (0.9, 600) })
        {
            _load.Cpus = cpus;
            Assert.Equal([2], await RunAsync(seconds));
        }
    }

    [Fact]
    public async Task Replicas_are_removed_after_the_calm_time_down_to_the_highest_need_in_it()
    {
        Create("=1-10 .cpu=0.5 .calm=1m30s", replicas: 8);
        Assert.Equal([8], await RunAsync(seconds: 30));
        _load.Cpus = 1.4;
        Assert.Equal([8], await RunAsync(seconds: 5));
        _load.Cpus = 0;

        Assert.Equal([8], await RunAsync(seconds: 60));
        Assert.Equal([3], await RunAsync(seconds: 5));
        Assert.Equal([3, 1], await RunAsync(seconds: 100));
    }

    [Fact]
    public async Task Metric_that_needs_the_most_replicas_decides()
    {
        Create("=1-10 .cpu=0.5 .memory=100M .requests=10 swarm.http=example.com", replicas: 2);
        _load = (0.1, 290 << 20, 0);
        Assert.Equal([2, 3], await RunAsync(seconds: 30));
        Assert.Equal("memory is 145MiB per replica, target 100MiB", Scale.Reason);

        _load.Requests = 60;
        Assert.Equal([3, 6], await RunAsync(seconds: 30));
        Assert.Equal("requests are 20/s per replica, target 10/s", Scale.Reason);
    }

    [Theory]
    [InlineData(".cpu=0.5", "")]
    [InlineData(".requests=10 swarm.http=example.com", "proxy")]
    public async Task Missing_figures_remove_no_replica(string target, string nodeWithoutTasks)
    {
        Create("=1-10 .calm=10s " + target, replicas: 4);
        _silent = nodeWithoutTasks.Length > 0 ? nodeWithoutTasks : "node1";
        _cluster.Loops.Node(_silent);
        Assert.Equal([4], await RunAsync(seconds: 120));

        _silent = null;
        Assert.Equal([4, 1], await RunAsync(seconds: 30));
    }

    [Fact]
    public async Task Service_that_outgrew_the_cluster_shrinks_again()
    {
        var spec = ScaleLabelsTests.Spec("=1-10 .cpu=0.5 .calm=10s");
        _cluster.Create(
            spec with
            {
                Replicas = 6,
                Task = new TaskSpec { Placement = new Placement { MaxReplicasPerNode = 1 } },
            }
        );

        Assert.Equal([6, 1], await RunAsync(seconds: 30));
    }

    [Fact]
    public async Task New_leader_waits_for_the_whole_calm_time()
    {
        Create("=1-10 .cpu=0.5 .calm=60s", replicas: 4);
        await RunAsync(seconds: 55);

        _scaler = NewScaler();

        Assert.Equal([4], await RunAsync(seconds: 60));
        Assert.Equal([4, 1], await RunAsync(seconds: 15));
    }

    [Theory]
    [InlineData(UpdatePhase.Paused)]
    [InlineData(UpdatePhase.Holding)]
    public async Task Scaling_continues_with_the_earlier_revision_while_an_update_is_halted(UpdatePhase phase)
    {
        Create("=1-4 .cpu=0.5", replicas: 2);
        var update = new UpdateConfig { Parallelism = 1, Monitor = TimeSpan.FromSeconds(100) };
        _cluster.Update(spec => spec with { Update = update, Task = spec.Task with { ForceUpdate = 1 } });
        _cluster.CatchUp();
        _cluster.Loops.Write(change => change.Update(_cluster.Service.With(_cluster.Service.Update! with { Phase = phase })));
        _load.Cpus = 20;

        Assert.Equal([2, 4], await RunAsync(seconds: 30));
        Assert.Equal((phase, 3), (_cluster.Service.Update!.Phase, _cluster.Running.Count(task => task.Revision == 1)));
    }

    [Fact]
    public async Task Scaling_down_leaves_a_slot_beside_the_canary()
    {
        Create("=1-4 .cpu=0.5 .calm=10s", replicas: 3);
        _cluster.Pass(TimeSpan.FromSeconds(5));
        _cluster.Update(spec =>
            spec with
            {
                Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.Add("swarm.update.canary", "1") },
                Task = spec.Task with { ForceUpdate = 1 },
            }
        );
        _cluster.CatchUp();

        Assert.Equal([3, 2], await RunAsync(seconds: 90));
        Assert.Equal([1, 2], _cluster.Running.Select(task => task.Revision).Order());
    }

    [Theory]
    [InlineData(UpdateState.RollbackStarted)]
    [InlineData(UpdateState.Updating)]
    public async Task Scaling_waits_for_an_update_and_keeps_what_a_rollback_needs(UpdateState state)
    {
        Create("=1-4 .cpu=0.5", replicas: 2);
        var update = new UpdateConfig { Monitor = TimeSpan.FromSeconds(100) };
        _cluster.Update(spec => spec with { Update = update, Task = spec.Task with { ForceUpdate = 1 } });
        _cluster.CatchUp();
        SetUpdateState(state);
        var before = _cluster.Service;
        _load.Cpus = 20;
        Assert.Equal([2], await RunAsync(seconds: 60));

        SetUpdateState(UpdateState.Completed);

        Assert.Equal([2, 4], await RunAsync(seconds: 30));
        Assert.True(Codec.AreEqual(before.PreviousSpec, _cluster.Service.PreviousSpec));
        Assert.Equal((before.SpecVersion, UpdateState.Completed), (_cluster.Service.SpecVersion, _cluster.Service.UpdateStatus!.State));
    }

    [Theory]
    [InlineData("=1-10 .cpu=0.5", 0)]
    [InlineData("=off .cpu=0.5", 2)]
    [InlineData("=many .cpu=0.5", 2)]
    public async Task No_node_is_asked_while_no_service_is_scaled(string labels, int replicas)
    {
        Create(labels, replicas);
        _nodes.Load = (_, _) => throw new InvalidOperationException("a node was asked");

        Assert.Equal([replicas], await RunAsync(seconds: 30));
    }

    [Fact]
    public async Task Loop_wakes_up_for_a_new_service_and_applies_its_bounds()
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var watch = _cluster.Loops.Store.Watch();
        var running = _scaler.RunAsync(stop.Token);

        _cluster.Loops.Write(change => change.Create(new Service { Id = "service", Spec = ScaleLabelsTests.Spec("=3-5 .cpu=1") }));

        await watch.NextAsync(stop.Token);
        await watch.NextAsync(stop.Token);
        Assert.Equal((3ul, "the bounds are 3-5"), (Replicas, Scale.Reason));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    private ScaleStatus Scale => _cluster.Service.Scale!;

    private Autoscaler NewScaler() => new(_cluster.Loops.Store, _nodes, _cluster.Loops.Time);

    private void Create(string labels, int replicas)
    {
        // Tasks of sites are attached to it.
        _cluster.Loops.Write(change => change.Create(PoolPlan.Ingress("ingress", new Cluster(), _cluster.Loops.View)!));
        _cluster.Create(ScaleLabelsTests.Spec(labels) with { Replicas = (ulong)replicas });
    }

    private void SetUpdateState(UpdateState state) =>
        _cluster.Loops.Write(change =>
            change.Update(_cluster.Service with { UpdateStatus = _cluster.Service.UpdateStatus! with { State = state } })
        );

    /// <summary>Returns the numbers of replicas after the rounds, without repetitions.</summary>
    private async Task<List<int>> RunAsync(int seconds)
    {
        List<int> seen = [];
        for (var passed = TimeSpan.Zero; passed.TotalSeconds < seconds; passed += Autoscaler.Interval)
        {
            _cluster.Loops.Time.Advance(Autoscaler.Interval);
            _requestsPerNode += _load.Requests * Autoscaler.Interval.Seconds / _cluster.Loops.View.Nodes.Count;
            foreach (var task in _cluster.Running)
            {
                _cpuTimes[task.Id] = _cpuTimes.GetValueOrDefault(task.Id) + (Autoscaler.Interval * _load.Cpus / _cluster.Running.Count());
            }

            await _scaler.RoundAsync(CancellationToken.None);
            _cluster.CatchUp();
            if (seen.Count == 0 || seen[^1] != (int)Replicas)
            {
                seen.Add((int)Replicas);
            }
        }

        return seen;
    }

    private NodeLoad Read(string node) =>
        new()
        {
            Uptime = _cluster.Loops.Time.GetUtcNow() - _cluster.Loops.Time.Start,
            Requests = [new ServiceRequests { ServiceId = _cluster.Service.Id, Count = _requestsPerNode }],
            Tasks =
            [
                .. _cluster
                    .Running.Where(task => task.NodeId == node)
                    .Select(task => new TaskLoad
                    {
                        TaskId = task.Id,
                        CpuTime = _cpuTimes[task.Id],
                        MemoryBytes = _load.Memory / _cluster.Running.Count(),
                    }),
            ],
        };
}

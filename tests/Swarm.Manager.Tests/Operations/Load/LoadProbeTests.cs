using Swarm.Manager.Operations.Load;
using Swarm.Manager.Tests.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;

namespace Swarm.Manager.Tests.Operations.Load;

public sealed class LoadProbeTests
{
    private readonly LoopDriver _cluster = new ServiceCluster(nodes: 2).Loops;
    private readonly ScriptedNodeWork _nodes = new();
    private readonly LoadProbe _probe;

    public LoadProbeTests() => _probe = new LoadProbe(_cluster.Store, _nodes, _cluster.Time);

    [Fact]
    public async Task Rates_come_from_two_answers_and_the_node_s_own_clock()
    {
        var first = await MeasureAsync(run: 1, uptime: 10, cpu: 4, requests: 100);
        var second = await MeasureAsync(run: 1, uptime: 14, cpu: 6, requests: 140);

        Assert.Equal((new Usage(null, 7), false), (first.Tasks["task-node0"], first.HasAllRequests));
        Assert.Equal((new Usage(0.5, 7), true), (second.Tasks["task-node0"], second.HasAllRequests));
        Assert.Equal(1, second.Nodes["node1"].Cpus);
        Assert.Equal(20, second.Requests["web"]);
    }

    [Fact]
    public async Task Counters_of_a_restarted_daemon_are_not_compared_with_earlier_ones()
    {
        await MeasureAsync(run: 1, uptime: 10, cpu: 4, requests: 100);

        var load = await MeasureAsync(run: 2, uptime: 11, cpu: 60, requests: 5);

        Assert.Null(load.Tasks["task-node0"].Cpus);
        Assert.False(load.HasAllRequests);
    }

    [Fact]
    public async Task Nodes_that_are_down_silent_or_failing_do_not_keep_the_others_from_being_measured()
    {
        _cluster.Node("off", node => node with { Status = new NodeStatus { State = NodeState.Down } });
        _cluster.Node("older");
        _nodes.Load = (node, cancellation) =>
            node switch
            {
                "node0" => Task.FromResult(new NodeLoad()),
                "older" => throw new RpcFault(RpcStatus.Unavailable, "unimplemented"),
                _ => new TaskCompletionSource<NodeLoad>().Task.WaitAsync(cancellation),
            };

        var measuring = _probe.MeasureAsync([], CancellationToken.None);
        _cluster.Time.Advance(LoadProbe.Timeout);
        var load = await measuring;

        Assert.Equal(["node0"], load.Nodes.Keys);
        Assert.Equal(
            ["node1: no response within 2 s", "older: unimplemented"],
            load.Errors.Select(one => $"{one.Key}: {one.Value}").Order()
        );
    }

    private Task<ClusterLoad> MeasureAsync(long run, int uptime, int cpu, long requests)
    {
        _nodes.Load = (node, _) =>
            Task.FromResult(
                new NodeLoad
                {
                    Run = run,
                    Uptime = TimeSpan.FromSeconds(uptime),
                    CpuTime = TimeSpan.FromSeconds(2 * cpu),
                    Tasks =
                    [
                        new TaskLoad
                        {
                            TaskId = "task-" + node,
                            CpuTime = TimeSpan.FromSeconds(cpu),
                            MemoryBytes = 7,
                        },
                    ],
                    Requests = [new ServiceRequests { ServiceId = "web", Count = requests }],
                }
            );
        return _probe.MeasureAsync([], CancellationToken.None);
    }
}

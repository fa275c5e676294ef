using Swarm.Manager.Operations.Tracing;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Operations.Tracing;

public sealed class ServiceTracesTests : IDisposable
{
    private readonly ServiceCluster _cluster = new(nodes: 1);
    private readonly List<TraceSpan> _spans = [];
    private readonly ServiceTraces _traces;
    private readonly StoreWatch _watch;

    public ServiceTracesTests() => (_traces, _watch) = (new ServiceTraces(_spans.Add), _cluster.Loops.Store.Watch());

    public void Dispose() => _watch.Dispose();

    [Fact]
    public void Creation_is_one_trace_with_the_tasks_and_their_states()
    {
        _cluster.Create(new ServiceSpec { Replicas = 2 });

        var root = Assert.Single(Spans(), span => span.Parent is null);
        var tasks = _spans.FindAll(span => span.Parent == root.Key);
        Assert.Equal(("service create", ""), (root.Name, root.Error));
        Assert.Equal(["task start", "task start"], tasks.Select(span => span.Name));
        Assert.Equal(["new", "pending", "assigned"], _spans.Where(span => span.Parent == tasks[0].Key).Select(span => span.Name));
        Assert.All(_spans, span => Assert.Equal(root.Key, span.Trace));
        Assert.True(_traces.IsIdle);
    }

    [Fact]
    public void Update_lasts_until_its_last_task_runs()
    {
        _cluster.Create(new ServiceSpec { Replicas = 2 });
        _cluster.Update(spec => spec with { Task = spec.Task with { ForceUpdate = 1 } });
        _cluster.Loops.Settle();
        _cluster.Loops.Time.Advance(TimeSpan.FromSeconds(3));
        _cluster.Pass(TimeSpan.FromSeconds(5));

        var update = Assert.Single(Spans(), span => span.Name == "service update");
        Assert.Equal(8, (update.End - update.Start).TotalSeconds, precision: 3);
        Assert.Equal(2, _spans.Count(span => span.Parent == update.Key));
    }

    [Fact]
    public void Task_that_finds_no_node_ends_as_an_error_with_the_reason()
    {
        _cluster.Create(new ServiceSpec { Task = new TaskSpec { Placement = new Placement { Constraints = ["node.id==other"] } } });
        Assert.Equal(["new"], Spans().Select(span => span.Name));

        _traces.Expire(_cluster.Loops.View, _cluster.Loops.View.Now + ServiceTraces.MaxDuration);

        Assert.Contains("no suitable node", _spans.Single(span => span.Name == "task start").Error, StringComparison.Ordinal);
        Assert.Equal("not running after 10 minutes", _spans.Single(span => span.Name == "service create").Error);
        Assert.True(_traces.IsIdle);
    }

    [Fact]
    public void Restart_is_a_trace_of_its_own()
    {
        _cluster.Create(new ServiceSpec { Task = new TaskSpec { Restart = new RestartPolicy { Delay = TimeSpan.Zero } } });
        _cluster.Loops.Report(_cluster.Running.Single(), TaskState.Failed);
        _cluster.CatchUp();

        Assert.Equal(["service create", "task restart"], Spans().Where(span => span.Parent is null).Select(span => span.Name));
    }

    [Fact]
    public void Creation_within_a_gap_still_gets_its_trace()
    {
        _cluster.Create(new ServiceSpec { Replicas = 2 });

        _traces.Resume(new StoreGap(_watch.Start, _cluster.Loops.View));

        var root = Assert.Single(_spans, span => span.Parent is null);
        Assert.Equal(2, _spans.Count(span => span.Parent == root.Key));
        Assert.True(_traces.IsIdle);
    }

    private List<TraceSpan> Spans()
    {
        while (_watch.TryRead() is { } commit)
        {
            _traces.Observe(commit);
        }

        return _spans;
    }
}

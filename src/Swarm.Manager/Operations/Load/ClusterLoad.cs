using Swarm.Rpc.Work;

namespace Swarm.Manager.Operations.Load;

/// <summary>What a node or a task uses.</summary>
/// <param name="Cpus">Average number of busy processors since the previous measurement; <c>null</c> if there was none.</param>
public sealed record Usage(double? Cpus, long MemoryBytes);

/// <summary>One measurement of a <see cref="LoadProbe"/>. It does not change after the probe has returned it.</summary>
public sealed class ClusterLoad
{
    private readonly Dictionary<string, Usage> _nodes = [];
    private readonly Dictionary<string, Usage> _tasks = [];
    private readonly Dictionary<string, double> _requests = [];
    private readonly Dictionary<string, string> _errors = [];

    public IReadOnlyDictionary<string, Usage> Nodes => _nodes;

    public IReadOnlyDictionary<string, Usage> Tasks => _tasks;

    /// <summary>Requests per second through the proxies of all nodes, by service id. Services that never had one are absent.</summary>
    public IReadOnlyDictionary<string, double> Requests => _requests;

    /// <summary>Whether <see cref="Requests"/> includes every node that is not down. If not, the true rates may be higher.</summary>
    public bool HasAllRequests { get; private set; } = true;

    /// <summary>Why nodes did not answer, by node id.</summary>
    public IReadOnlyDictionary<string, string> Errors => _errors;

    internal void AddSilent(string nodeId, string error)
    {
        _errors[nodeId] = error;
        HasAllRequests = false;
    }

    internal void Add(string nodeId, NodeLoad? before, NodeLoad now)
    {
        if (before is not null && (before.Run != now.Run || before.Uptime >= now.Uptime))
        {
            before = null;
        }

        var elapsed = now.Uptime - before?.Uptime;
        _nodes[nodeId] = new Usage(Share(now.CpuTime - before?.CpuTime, elapsed), now.MemoryBytes);
        var earlierTasks = (before?.Tasks ?? []).ToLookup(task => task.TaskId);
        foreach (var task in now.Tasks)
        {
            var used = task.CpuTime - earlierTasks[task.TaskId].FirstOrDefault()?.CpuTime;
            _tasks[task.TaskId] = new Usage(Share(used, elapsed), task.MemoryBytes);
        }

        if (before is null)
        {
            HasAllRequests = false;
            return;
        }

        var earlierCounts = before.Requests.ToLookup(service => service.ServiceId, service => service.Count);
        foreach (var service in now.Requests)
        {
            // A lower count means that the proxy has forgotten the service in between, and has started again from zero.
            var earlier = earlierCounts[service.ServiceId].FirstOrDefault();
            var count = service.Count >= earlier ? service.Count - earlier : service.Count;
            _requests[service.ServiceId] = _requests.GetValueOrDefault(service.ServiceId) + (count / elapsed!.Value.TotalSeconds);
        }
    }

    private static double? Share(TimeSpan? used, TimeSpan? elapsed) => used >= TimeSpan.Zero ? used / elapsed : null;
}

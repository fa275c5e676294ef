using System.Collections.Immutable;
using Swarm.Images;
using Swarm.Model;

namespace Swarm.Engine.Containers;

/// <summary>The execs of this node by id, and the most recent ended ones. Thread-safe.</summary>
internal sealed class ExecTable(ContainerIndex containers)
{
    /// <summary>Maximum number of ended execs that can still be inspected. The oldest are dropped first.</summary>
    private static readonly int MaximumEnded = Thresholds.Current.EndedExecs;

    private readonly Lock _lock = new();
    private ImmutableDictionary<string, ExecProcess> _all = ImmutableDictionary<string, ExecProcess>.Empty;
    private ImmutableQueue<string> _ended = [];
    private int _endedCount;

    /// <exception cref="EngineException">404.</exception>
    public ExecProcess Get(string id) =>
        _all.GetValueOrDefault(id) is { } exec && !IsStale(exec) ? exec : throw EngineException.NotFound($"No such exec instance: {id}");

    /// <summary>Returns the ids of a container's execs that have not ended, or `null` if there are none.</summary>
    public IReadOnlyList<string>? IdsOf(Container container)
    {
        var ids = _all.Values.Where(e => e.ContainerId == container.Id && e.ExitCode is null).Select(e => e.Id).ToList();
        return ids.Count > 0 ? ids : null;
    }

    public void Add(ExecProcess exec)
    {
        lock (_lock)
        {
            _all = _all.Add(exec.Id, exec);
        }
    }

    /// <summary>
    /// Notes that an exec has ended or failed to start, and drops the oldest such exec if there are too many.
    /// </summary>
    public void Retire(ExecProcess exec)
    {
        lock (_lock)
        {
            _ended = _ended.Enqueue(exec.Id);
            if (++_endedCount > MaximumEnded)
            {
                _ended = _ended.Dequeue(out var oldest);
                _endedCount--;
                _all = _all.Remove(oldest);
            }
        }
    }

    /// <summary>
    /// Returns whether an exec was never started and the run of the container for which it was created is over.
    /// </summary>
    private bool IsStale(ExecProcess exec) =>
        !exec.IsClaimed
        && (containers.Find(exec.ContainerId)?.State is not { IsRunning: true } state || state.StartedAt != exec.ContainerStart);
}

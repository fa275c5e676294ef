using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Decides which tasks are placed next. Those that compete for room wait for their <see cref="Turn"/>.</summary>
internal sealed partial class SchedulingLoop
{
    private readonly RoomClaims _claims = new();

    /// <summary>The tasks that the current batch has assigned, or has found no node for.</summary>
    private readonly HashSet<string> _handled = new(StringComparer.Ordinal);

    /// <summary>The marks of the groups that had to wait beside claims. Those last for one batch, so the next tries again.</summary>
    private readonly HashSet<string> _besideClaims = new(StringComparer.Ordinal);
    private bool _hasTurns;

    protected override void Prepare()
    {
        Mark(_besideClaims);
        _besideClaims.Clear();
        _handled.Clear();
        _placed.Clear();
        _boundVolumes.Clear();
        _hasTurns = false;
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var (turn, mark) = TurnKeys.Parse(key);
        if (!_groupsByMark.TryGetValue(mark, out var group))
        {
            return;
        }

        if (turn is null)
        {
            Admit(group, view, batch, now);
        }
        else if (group.Nodes is not null)
        {
            ClaimForExpected(view);
            Place(group, DueIn(turn.Value, group, view), turn.Value, view, batch, now);
        }
    }

    protected override void Finish(StoreView view, ChangeBatch batch, DateTimeOffset now) => _claims.Release();

    private void Admit(WaitingGroup group, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        (group.UnmetFilters, group.Nodes) = (null, null);
        group.HasReplacements = group.Tasks.Any(task =>
            task is { DesiredState: TaskState.Ready, PredecessorId.Length: > 0 } or { KeptPlace: not null }
            || Predecessors.Of(view, task) is not null
        );
        var first = group.Tasks.First();
        if (view.Services.Find(group.Key.ServiceId) is { } service && DependencyGate.Reason(view, service, first) is { } dependency)
        {
            var reason = new WaitReason(TaskObstacle.Dependency, dependency);
            foreach (var task in group.Tasks.TakeWhile(_ => batch.HasRoom(1)).Where(reason.IsNewTo))
            {
                batch.Update(reason.ApplyTo(task));
            }
        }
        else if (KeptPlaces.NeedsRoom(first))
        {
            group.Nodes = new(first, _nodes.CandidatesFor(first));
            Mark(TurnKeys.Of(view, group, from: GoesOneByOne(group, first, view) ? Turn.Return : Turn.First));
        }
        else
        {
            Place(group, group.Tasks, Turn.Other, view, batch, now);
        }
    }

    private void ClaimForExpected(StoreView view)
    {
        foreach (var task in _hasTurns ? [] : ExpectedTasks.On(view, _nodes.All))
        {
            if (_nodes.Find(task.NodeId) is { } node)
            {
                _claims.Add(view, task, node);
            }
        }

        _hasTurns = true;
    }

    /// <summary>The result is lazy, so a turn for first replicas ends as soon as one has its room.</summary>
    private IEnumerable<SwarmTask> DueIn(Turn turn, WaitingGroup group, StoreView view)
    {
        var due = group.Tasks.Where(task => !_handled.Contains(task.Id) && IsDue(task));
        if (turn is not (Turn.FirstTied or Turn.First) || group.Key.NodeId.Length > 0)
        {
            return due;
        }

        if (!due.Any() || HasReplica(view, group))
        {
            return [];
        }

        var served = _placed.Count + _claims.Count;
        return due.TakeWhile(_ => _placed.Count + _claims.Count == served);

        bool IsDue(SwarmTask task) =>
            turn switch
            {
                Turn.Return => _kept.NodeOf(task) is { } node && NodeHealth.TakesTasks(node.Node),
                Turn.FirstTied or Turn.OtherTied => group.Nodes!.OnlyOneOf(view, task) is not null,
                _ => true,
            };
    }

    private bool HasReplica(StoreView view, WaitingGroup group)
    {
        var id = group.Key.ServiceId;
        var hasOtherTasks = view.CountTasksOfService(id) > group.Tasks.Count;
        return _placed.Exists(task => task.ServiceId == id)
            || (hasOtherTasks && view.TasksOfService(id).Any(task => NodeHealth.Stays(task, _nodes.Find(task.NodeId)?.Node)));
    }

    private void NoteWait(WaitingGroup group, SwarmTask task)
    {
        _handled.Add(task.Id);
        if (_claims.Count > 0)
        {
            _besideClaims.Add(group.Mark);
        }
    }
}

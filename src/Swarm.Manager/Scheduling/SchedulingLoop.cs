using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Manager.Scheduling.State;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>
/// Moves tasks from Pending to Assigned. It follows the store, asks the <see cref="Planner"/>, and commits its plan. The loop's own keys
/// are only the services that were set aside.
/// </summary>
internal sealed class SchedulingLoop : ControlLoop
{
    private TableFollower _nodes = new(StoreView.Empty);
    private Backlog _backlog = new(StoreView.Empty);

    /// <summary>The last plan, until it is known whether the store has rejected it.</summary>
    private Plan? _proposed;

    /// <summary>The service of the first write of the plan that was last rejected.</summary>
    private string? _firstRejected;

    internal override string Name => "scheduler";

    internal override void Observe(StoreCommit commit)
    {
        AcceptPlan();
        _backlog.Follow(commit, _nodes.Follow(commit));
    }

    internal override void Rejected()
    {
        _firstRejected = _proposed?.Decisions.FirstOrDefault(decision => decision.ChangesTask)?.Task.ServiceId;
        _proposed = null;

        // The rejected plan has used up the cached ranks.
        _backlog.ForgetSpread();
    }

    internal override string? Postpone(TimeSpan wait)
    {
        if (_firstRejected is { } serviceId)
        {
            _backlog.SetAside(serviceId);
            MarkWithin(serviceId, wait);
        }

        return _firstRejected;
    }

    protected override void Begin(StoreView view) => (_nodes, _backlog, _proposed) = (new(view), new(view), null);

    protected override void Prepare() => AcceptPlan();

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now) => _backlog.Wake(key);

    protected override void Finish(StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (_backlog.Due.Count > 0 || _backlog.Remainder.Turns.Count > 0)
        {
            _proposed = Planner.Plan(new(view, now, _nodes.Table, _backlog.Due) { Remainder = _backlog.Remainder }, batch.Room);
            PlanWrites.Add(_proposed, batch.Transaction);
        }
    }

    private void AcceptPlan()
    {
        if (_proposed is not null)
        {
            _backlog.Accept(_proposed);
            _proposed = null;
        }
    }
}

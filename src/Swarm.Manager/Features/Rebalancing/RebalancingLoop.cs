using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Rebalancing;

/// <summary>
/// Rebalances services that request it (<see cref="RebalanceLabel"/>) some time after nodes were added, removed or
/// recovered. Moves as many tasks at a time as the label says. As with a manual rebalance, an update replaces the
/// tasks: if one fails on its new node, the update is paused, and nothing moves until the user intervenes.
/// Of other services, only the tasks move that were placed after a blackout, while their own nodes were still off.
/// </summary>
internal sealed class RebalancingLoop : ControlLoop
{
    private static readonly TableIndex<Service> Labelled = TableIndex<Service>.Where(service => BudgetOf(service) is not null);

    /// <summary>
    /// Minimum time since the last change of a node. A recovering node is often followed by others, or fails again.
    /// </summary>
    internal static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(30);

    /// <summary>A node that returns later than this has not merely been slow to boot.</summary>
    private static readonly TimeSpan ProvisionalTime = TimeSpan.FromHours(1);

    private readonly HashSet<string> _scheduled = new(StringComparer.Ordinal);

    /// <summary>The services that have had a provisional task in this term.</summary>
    private readonly HashSet<string> _provisional = new(StringComparer.Ordinal);

    internal override string Name => "rebalancer";

    protected override void Begin(StoreView view)
    {
        _scheduled.Clear();
        _provisional.Clear();
        _provisional.UnionWith(view.Tasks.Where(task => task.IsProvisional).Select(task => task.ServiceId));
        ScheduleAll(view);
    }

    internal override void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            switch (change.Object)
            {
                case Node node when NodeHealth.MattersToTasks(change.Old as Node, change.New as Node):
                    ScheduleAll(commit.View);
                    break;
                case Service when change.New is Service service && IsConcerned(service):
                    Schedule(service.Id, QuietPeriod);
                    break;
                case Service removed when change.New is null:
                    _provisional.Remove(removed.Id);
                    break;
                case SwarmTask { IsProvisional: true, DesiredState: TaskState.Running, Status.State: TaskState.Running } task:
                    _provisional.Add(task.ServiceId);
                    Schedule(task.ServiceId, QuietPeriod);
                    break;
            }
        }
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        _scheduled.Remove(key);
        if (view.Services.Find(key) is not { } service || !IsConcerned(service) || !RebalancePlan.IsAtRest(service))
        {
            return;
        }

        var left = view.Nodes.Select(node => node.Meta.UpdatedAt).Append(service.Meta.UpdatedAt).Max() + QuietPeriod - now;
        if (left > TimeSpan.Zero)
        {
            Schedule(key, left);
            return;
        }

        var budget = BudgetOf(service);
        var moves = RebalancePlan.Of(view, service, budget ?? int.MaxValue, now, mayMove: task =>
            budget is not null || (task.IsProvisional && now - task.Meta.CreatedAt < ProvisionalTime)
        );
        foreach (var move in moves.TakeWhile(_ => batch.HasRoom(1)))
        {
            batch.Update(move.Task with { IsRelocating = true, IsProvisional = budget is null });
        }
    }

    /// <summary>The label `off` also keeps provisional tasks where they are.</summary>
    private bool IsConcerned(Service service) =>
        service.Spec.Annotations.Labels.ContainsKey(RebalanceLabel.Name)
            ? BudgetOf(service) is not null
            : _provisional.Contains(service.Id);

    private static int? BudgetOf(Service service) =>
        service is { Spec.Mode: ServiceMode.Replicated, PendingDelete: false }
        && RebalanceLabel.TryParse(service.Spec.Annotations.Labels.GetValueOrDefault(RebalanceLabel.Name), out var budget)
            ? budget
            : null;

    private void ScheduleAll(StoreView view)
    {
        var provisional = _provisional.Order(StringComparer.Ordinal).Select(view.Services.Find).OfType<Service>();
        foreach (var service in view.Services.In(Labelled).Concat(provisional.Where(IsConcerned)))
        {
            Schedule(service.Id, QuietPeriod);
        }
    }

    private void Schedule(string service, TimeSpan wait)
    {
        if (_scheduled.Add(service))
        {
            MarkIn(service, wait);
        }
    }
}

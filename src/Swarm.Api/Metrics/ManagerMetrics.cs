using Swarm.Api.Services;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.Operations.Monitoring;
using Swarm.Model;
using Swarm.Store;
using Swarm.Store.Replication;

namespace Swarm.Api.Metrics;

/// <summary>
/// The metrics of a manager, from its own replica. Names that SwarmKit has too (manager/metrics/collector.go, and the timers of
/// its dispatcher and Raft node) keep their labels.
/// </summary>
internal static class ManagerMetrics
{
    internal static void Write(PrometheusText text, IObjectStore store, TaskStatistics statistics)
    {
        var view = store.View;
        WriteObjects(text, view);
        WriteRaft(text, store);
        WriteServices(text, view, statistics);
        WriteStandbys(text, view);
        text.Gauge("swarm_scheduler_pending_tasks", "Tasks that wait for a node")
            .Add(view.Tasks.Count(task => task is { IsPending: true, DesiredState: <= TaskState.Running }));
        text.Histogram("swarm_scheduler_placement_seconds", "Time from the creation of a task until it is assigned to a node")
            .Add(statistics.Placement);
        text.Histogram("swarm_dispatcher_scheduling_delay_seconds", "Time from the creation of a task until it runs").Add(statistics.Start);
    }

    private static void WriteObjects(PrometheusText text, StoreView view)
    {
        ByState(text.Gauge("swarm_manager_nodes", "Nodes by state"), view.Nodes.Select(node => node.Status.State));
        ByState(text.Gauge("swarm_manager_tasks_total", "Tasks in the store by state"), view.Tasks.Select(task => task.ShownState));
        text.Gauge("swarm_manager_services_total", "Services in the store").Add(view.Services.Count);
        text.Gauge("swarm_manager_networks_total", "Networks in the store").Add(view.Networks.Count);
        text.Gauge("swarm_manager_secrets_total", "Secrets in the store").Add(view.Secrets.Count);
        text.Gauge("swarm_manager_configs_total", "Configs in the store").Add(view.Configs.Count);
    }

    private static void WriteStandbys(PrometheusText text, StoreView view)
    {
        Each(
            text.Gauge("swarm_volume_standby_timestamp_seconds", "Time before which a standby has every write, or 0 if it is not whole"),
            standby => (view.TimeOfDay(standby.TakenAt)?.ToUnixTimeMilliseconds() ?? 0) / 1000.0
        );
        Each(text.Gauge("swarm_volume_standby_freeze_seconds", "Time for which the last refresh of a standby froze its task"), standby =>
            standby.Freeze.TotalSeconds
        );

        void Each(PrometheusText family, Func<VolumeStandby, double> valueOf)
        {
            foreach (var volume in view.Volumes.Where(volume => volume.Standby is not null))
            {
                family.Add(valueOf(volume.Standby!), ("volume", volume.Name), ("id", volume.Id));
            }
        }
    }

    private static void WriteRaft(PrometheusText text, IObjectStore store)
    {
        var leadership = store.Leadership;
        text.Gauge("swarm_manager_leader", "Whether this manager is the leader").Add(leadership.IsLeader ? 1 : 0);
        text.Gauge("swarm_raft_has_leader", "Whether this manager knows a leader").Add(leadership.LeaderId is null ? 0 : 1);
        text.Gauge("swarm_raft_term", "The current term").Add(leadership.Term);
        text.Gauge("swarm_raft_applied_index", "Index of the last entry that this manager has applied").Add(store.View.Index);
        if (store is ReplicatedStore replicated)
        {
            text.Histogram("swarm_raft_transaction_latency_seconds", "Time to commit an entry that this manager proposed as the leader")
                .Add(replicated.CommitLatency);
        }
    }

    private static void WriteServices(PrometheusText text, StoreView view, TaskStatistics statistics)
    {
        var services = view
            .Services.Where(service => !service.PendingDelete)
            .Select(service => new Row(service, ServiceStatuses.Count(view, service), ScaleRule.Of(service.Spec)))
            .ToList();
        Each(text.Gauge("swarm_service_replicas_desired", "Tasks that should run"), row => row.Status.DesiredTasks);
        Each(text.Gauge("swarm_service_replicas_running", "Tasks that run"), row => row.Status.RunningTasks);
        Each(text.Gauge("swarm_service_replicas_min", "Lower bound of autoscaling"), row => row.Rule?.Min);
        Each(text.Gauge("swarm_service_replicas_max", "Upper bound of autoscaling"), row => row.Rule?.Max);
        Each(text.Counter("swarm_service_restarts_total", "Tasks that ended by themselves and were replaced"), row =>
            statistics.RestartsOf(row.Service.Id)
        );
        Each(text.Gauge("swarm_service_updating", "Whether an update or a rollback is in progress"), row =>
            row.Service.UpdateStatus?.State is UpdateState.Updating or UpdateState.RollbackStarted ? 1 : 0
        );
        Each(text.Gauge("swarm_service_update_paused", "Whether an update or a rollback has stopped after failures"), row =>
            row.Service.UpdateStatus?.State is UpdateState.Paused or UpdateState.RollbackPaused ? 1 : 0
        );

        void Each(PrometheusText family, Func<Row, double?> valueOf)
        {
            foreach (var row in services)
            {
                if (valueOf(row) is { } value)
                {
                    family.Add(value, ("service", row.Service.Spec.Annotations.Name));
                }
            }
        }
    }

    private static void ByState<T>(PrometheusText family, IEnumerable<T> states)
        where T : struct, Enum
    {
        var counts = states.CountBy(state => state).ToDictionary();
        foreach (var state in Enum.GetValues<T>())
        {
            family.Add(counts.GetValueOrDefault(state), ("state", state.ToString().ToLowerInvariant()));
        }
    }

    private sealed record Row(Service Service, Wire.ServiceStatus Status, ScaleRule? Rule);
}

using Swarm.Api.Nodes;
using Swarm.Api.Services;
using Swarm.Api.Volumes;
using Swarm.Manager.Control;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Operations.Load;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.Overview;

/// <summary>Combines the store and a measurement to the picture that <c>swarm top</c> and the web page show.</summary>
public sealed class OverviewWriter(StoreView view, Leadership leadership, ClusterLoad load, DateTimeOffset now)
{
    private const string Restarting = "restarting after: ";

    /// <summary>How long a decision of the autoscaler is shown.</summary>
    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(10);

    public Wire.ClusterOverview Write()
    {
        List<Wire.ServiceOverview> services = [];
        List<Wire.TaskOverview> tasks = [];
        foreach (var service in view.Services.Where(one => !one.PendingDelete).OrderBy(one => one.UniqueName, StringComparer.Ordinal))
        {
            var own = TasksOf(service);
            services.Add(Write(service, own));
            tasks.AddRange(own.Select(one => one.Row));
        }

        var nodes = view.Nodes.OrderBy(node => node.Description.Hostname, StringComparer.Ordinal).Select(Write);
        return new Wire.ClusterOverview(leadership.LeaderId is not null, [.. nodes], services, tasks)
        {
            Volumes = [.. VolumeStatus.Of(view).Select(volume => ClusterVolumeEndpoints.Write(volume, now))],
            Notes =
            [
                .. view.Nodes.SelectMany(node => node.Status.Conditions).Where(ClusterTopics.Cover).Select(NodeMapping.TextOf).Distinct(),
            ],
        };
    }

    /// <summary>Returns the rows of one service and its tasks alone. There are none if it was removed.</summary>
    public Wire.ClusterOverview WriteOne(string serviceId)
    {
        var hasLeader = leadership.LeaderId is not null;
        if (view.Services.Find(serviceId) is not { PendingDelete: false } service)
        {
            return new Wire.ClusterOverview(hasLeader, [], [], []);
        }

        var own = TasksOf(service);
        return new Wire.ClusterOverview(hasLeader, [], [Write(service, own)], own.ConvertAll(one => one.Row));
    }

    private Wire.NodeOverview Write(Node node)
    {
        var usage = load.Nodes.GetValueOrDefault(node.Id);
        var reserved = NodeReservations.Of(view, node);
        var own = node.Status with { Conditions = node.Status.Conditions.RemoveAll(ClusterTopics.Cover) };
        return new Wire.NodeOverview(
            node.Id,
            node.Description.Hostname,
            node.Id == leadership.LeaderId ? "leader" : Lower(node.Role),
            Lower(node.Status.State),
            Lower(node.Spec.Availability),
            view.TasksOnNode(node.Id).Count(task => task.Spec.Attached is null && IsRunning(task)),
            usage?.Cpus,
            node.Description.Resources.NanoCpus / 1e9,
            usage?.MemoryBytes,
            node.Description.Resources.MemoryBytes,
            load.Errors.TryGetValue(node.Id, out var error) ? $"no figures: {error}" : NodeMapping.MessageOf(own)
        )
        {
            ReservedCpus = reserved.NanoCpus / 1e9,
            ReservedMemory = reserved.MemoryBytes,
        };
    }

    private Wire.ServiceOverview Write(Service service, List<(SwarmTask Task, Wire.TaskOverview Row)> tasks)
    {
        var status = ServiceStatuses.Count(view, service);
        var rule = ScaleRule.Of(service.Spec);
        var rows = tasks.ConvertAll(one => one.Row);
        var update = UpdateNote(service, status.DesiredTasks);
        var waiting = tasks
            .Where(one => one.Row.Note.Length > 0 && !one.Task.Status.IsUp)
            .CountBy(one => one.Row.Note)
            .OrderByDescending(group => group.Value)
            .Select(group => $"{group.Value} not running{(IsToldBy(update, group.Key) ? "" : ": " + group.Key)}");
        string?[] notes = [update, waiting.FirstOrDefault(), rule is null ? null : ScaleNote(service)];
        return new Wire.ServiceOverview(
            service.Id,
            service.Spec.Annotations.Name,
            status.RunningTasks,
            status.DesiredTasks,
            rule is null ? "" : $"{rule.Min}-{rule.Max}",
            rows.Exists(row => row.Cpus is not null) ? rows.Sum(row => row.Cpus) : null,
            rows.Exists(row => row.Memory is not null) ? rows.Sum(row => row.Memory) : null,
            load.Requests.TryGetValue(service.Id, out var requests) ? requests : null,
            rows.Sum(row => row.Restarts),
            string.Join("; ", notes.OfType<string>())
        )
        {
            Completed = service.Spec.Mode.IsJob() ? status.CompletedTasks : null,
            Completions = service.Spec.Mode switch
            {
                ServiceMode.ReplicatedJob => service.Spec.TotalCompletions,
                ServiceMode.GlobalJob => status.DesiredTasks + status.CompletedTasks,
                _ => null,
            },
        };
    }

    private static bool IsToldBy(string? update, string note) =>
        update?.Contains(note.Replace(Restarting, "", StringComparison.Ordinal), StringComparison.Ordinal) == true;

    private string? UpdateNote(Service service, ulong desired)
    {
        if (RollingUpdate.Unfinished(service) is null)
        {
            return service is { UpdateStatus.State: UpdateState.RollbackCompleted, Update.Cause: not UpdateCause.None }
                ? "the last update was rolled back"
                : null;
        }

        var freshness = new TaskFreshness(service, view);
        var done = view.TasksOfService(service.Id).Count(task => IsRunning(task) && !task.IsRelocating && freshness.IsUpToDate(task));
        return $"{service.UpdateStatus!.Message} ({done}/{desired} up to date)";
    }

    private string? ScaleNote(Service service) =>
        service.Spec.Replicas == 0 ? "scaling is suspended"
        : ScaleRule.WaitsForUpdate(service) ? "scaling waits for the update"
        : service.Scale is { } scale && now - view.TimeOfDay(scale.At) < Recent ? $"scaled from {scale.From} to {scale.To}: {scale.Reason}"
        : null;

    /// <summary>Returns the tasks that run or should, and those that failed and were not replaced.</summary>
    private List<(SwarmTask Task, Wire.TaskOverview Row)> TasksOf(Service service)
    {
        List<(SwarmTask, Wire.TaskOverview)> shown = [];
        var slots = view.TasksOfService(service.Id)
            .Where(task => (task.JobIteration == service.Job?.Iteration && !task.IsWithdrawn) || IsRunning(task))
            .GroupBy(task => (task.Slot, Node: service.Spec.Mode.IsPerNode() ? HostnameOf(task) : ""))
            .OrderBy(slot => slot.Key);
        foreach (var slot in slots)
        {
            var history = slot.OrderBy(task => task.Meta.CreatedAt).ToList();
            for (var i = 0; i < history.Count; i++)
            {
                var task = history[i];
                var isWanted = task.DesiredState <= TaskState.Running && task.Status.State != TaskState.Complete;
                var hasFailed = task.Status.State is TaskState.Failed or TaskState.Rejected && task.DesiredState != TaskState.Remove;
                if (isWanted || IsRunning(task) || (hasFailed && i == history.Count - 1))
                {
                    shown.Add((task, Write(task, i > 0 ? history[i - 1] : null)));
                }
            }
        }

        return shown;
    }

    private Wire.TaskOverview Write(SwarmTask task, SwarmTask? previous)
    {
        var usage = load.Tasks.GetValueOrDefault(task.Id);
        return new Wire.TaskOverview(
            task.Id,
            task.Slot > 0 ? $"{task.ServiceName}.{task.Slot}" : task.ServiceName,
            task.ServiceId,
            HostnameOf(task),
            Lower(task.ShownState),
            usage?.Cpus,
            usage?.MemoryBytes,
            task.Restarts,
            NoteOf(task, previous)
        );
    }

    private string NoteOf(SwarmTask task, SwarmTask? previous) =>
        task switch
        {
            { Status.State: TaskState.Running } => task.DesiredState > TaskState.Running
                ? "stopping"
                : Tasks.SilentTasks.StatusOf(view, task).Error,
            { Status.Error.Length: > 0 } => task.Status.Cause,
            { Restarts: > 0 } when previous is not null => previous.Status.Cause is { Length: > 0 } error
                ? Restarting + error
                : "restarting after the task has ended",
            { DesiredState: TaskState.Ready } when previous is not null && IsRunning(previous) => "waiting for the previous task to stop",
            { Status.State: TaskState.Preparing } => "preparing the image and the container",
            { Status.State: TaskState.Starting } => "starting, or waiting for the health check",
            _ => task.Status.Message,
        };

    /// <summary>The last known state of a task on a node that is down is outdated.</summary>
    private bool IsRunning(SwarmTask task) => task.Status.IsUp && view.Nodes.Find(task.NodeId) is { Status.State: not NodeState.Down };

    private string HostnameOf(SwarmTask task) => view.Nodes.Find(task.NodeId)?.Description.Hostname ?? task.NodeId;

    private static string Lower(Enum value) => value.ToString().ToLowerInvariant();
}

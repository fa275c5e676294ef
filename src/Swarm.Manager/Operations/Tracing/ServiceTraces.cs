using System.Globalization;
using Swarm.Manager.Control;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Tracing;

/// <summary>
/// Derives traces from commits: one for each change of a service, with a span for each task that it starts and for each state
/// that the task passes. All times are those of commits. Not thread-safe.
/// </summary>
internal sealed class ServiceTraces(Action<TraceSpan> emit)
{
    /// <summary>Time after which a change or a task that still waits is reported as failed.</summary>
    internal static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(10);

    /// <summary>Maximum number of starting tasks that are followed. Further ones get no span.</summary>
    private const int MaxTasks = 20_000;

    private readonly Dictionary<string, TraceSpan> _changes = [];
    private readonly Dictionary<string, StartingTask> _tasks = [];

    internal bool IsIdle => _changes.Count + _tasks.Count == 0;

    internal void Observe(StoreCommit commit)
    {
        var touched = new Dictionary<string, DateTimeOffset>();
        foreach (var change in commit.Changes)
        {
            if (change.New is Service service)
            {
                Observe(change.Old as Service, service);
                touched[service.Id] = service.Meta.UpdatedAt;
            }
        }

        foreach (var change in commit.Changes)
        {
            if (change.New is SwarmTask { Spec.Attached: null } task)
            {
                Observe(change.Old as SwarmTask, task);
                touched[task.ServiceId] = task.Meta.UpdatedAt;
            }
            else if (change is { Old: SwarmTask deleted, New: null } && _tasks.TryGetValue(deleted.Id, out var starting))
            {
                EndTask(starting, deleted, deleted.Meta.UpdatedAt, "");
            }
        }

        foreach (var (id, now) in touched)
        {
            if (_changes.ContainsKey(id) && commit.View.Services.Find(id) is { } service && HasConverged(commit.View, service))
            {
                EndChange(id, now, "");
            }
        }
    }

    /// <summary>Continues the traces after a gap. The states that tasks passed within it get no spans.</summary>
    internal void Resume(StoreGap gap) =>
        Observe(new StoreCommit(gap.View, [.. gap.ChangesOf(view => view.Services), .. gap.ChangesOf(view => view.Tasks)]));

    /// <summary>Ends the spans that are older than <see cref="MaxDuration"/>.</summary>
    internal void Expire(StoreView view, DateTimeOffset now)
    {
        var late = $"not running after {MaxDuration.Minutes} minutes";
        foreach (var (id, starting) in _tasks.Where(one => now - one.Value.Span.Start >= MaxDuration).ToList())
        {
            if (view.Tasks.Find(id) is { } task)
            {
                EndTask(starting, task, now, task.Status.Error.Length > 0 ? $"{late}: {task.Status.Error}" : late);
            }

            _tasks.Remove(id);
        }

        foreach (var (id, span) in _changes.Where(one => now - one.Value.Start >= MaxDuration).ToList())
        {
            // A rolling update may take longer by its configuration.
            if (view.Services.Find(id)?.UpdateStatus?.State is not (UpdateState.Updating or UpdateState.RollbackStarted))
            {
                // A job that is not due, or a global service without a suitable node, had nothing to wait for.
                var waits = view.TasksOfService(id).Any(task => task.DesiredState <= TaskState.Running);
                EndChange(id, waits ? now : span.Start, waits ? late : "");
            }
        }
    }

    private void Observe(Service? old, Service service)
    {
        var now = service.Meta.UpdatedAt;
        var status = service.UpdateStatus;
        if (service.PendingDelete)
        {
            EndChange(service.Id, now, "");
        }
        else if (NameOfChange(old, service) is { } name)
        {
            EndChange(service.Id, now, name == "service rollback" ? status!.Message : "");
            var key = string.Create(CultureInfo.InvariantCulture, $"{service.Id}@{service.Meta.Version}");
            _changes[service.Id] = new TraceSpan(key, key, null, name, now, now)
            {
                Attributes =
                [
                    ("swarm.service.id", service.Id),
                    ("swarm.service.name", service.Spec.Annotations.Name),
                    ("container.image.name", service.Spec.Task.Container.Image),
                    ("swarm.scale.reason", service.Scale?.At != old?.Scale?.At ? service.Scale?.Reason ?? "" : ""),
                ],
            };
        }
        else if (status?.State is UpdateState.Paused or UpdateState.RollbackPaused)
        {
            EndChange(service.Id, now, status.Message);
        }
    }

    private static string? NameOfChange(Service? old, Service service)
    {
        if (old is null)
        {
            return "service create";
        }

        if (service.UpdateStatus is { State: UpdateState.RollbackStarted } status && status.StartedAt != old.UpdateStatus?.StartedAt)
        {
            return "service rollback";
        }

        if (old.Spec.Replicas != service.Spec.Replicas && Codec.AreEqual(old.Spec.Task, service.Spec.Task))
        {
            return "service scale";
        }

        return old.Job?.Iteration != service.Job?.Iteration ? "job run"
            : old.SpecVersion != service.SpecVersion ? "service update"
            : null;
    }

    private void Observe(SwarmTask? old, SwarmTask task)
    {
        var now = task.Meta.UpdatedAt;
        if (old is null && _tasks.Count < MaxTasks)
        {
            var parent = _changes.GetValueOrDefault(task.ServiceId)?.Key;
            var created = task.Meta.CreatedAt;
            var span = new TraceSpan(parent ?? task.Id, task.Id, parent, task.Restarts > 0 ? "task restart" : "task start", created, now);

            // After a gap, a task can be past its start when it is first seen.
            _tasks[task.Id] = new StartingTask(span, task.Status.State < TaskState.Running ? task.ShownState : TaskState.New, created);
        }

        if (_tasks.TryGetValue(task.Id, out var starting) && task.ShownState > starting.State)
        {
            if (task.Status.State >= TaskState.Running)
            {
                EndTask(starting, task, now, task.Status.State is TaskState.Failed or TaskState.Rejected ? task.Status.Error : "");
            }
            else
            {
                EndState(starting, now);
                _tasks[task.Id] = starting with { State = task.ShownState, Since = now };
            }
        }
    }

    private static bool HasConverged(StoreView view, Service service)
    {
        var isJob = service.Spec.Mode.IsJob();
        var freshness = new TaskFreshness(service, view);
        ulong count = 0;
        foreach (var task in view.TasksOfService(service.Id).Where(task => task.DesiredState <= TaskState.Running))
        {
            var hasStarted = task.Status.State == TaskState.Running || (isJob && task.Status.State == TaskState.Complete);
            if (!hasStarted || !freshness.IsUpToDate(task))
            {
                return false;
            }

            count++;
        }

        return service.Spec.Mode == ServiceMode.Replicated ? count == service.Spec.Replicas : count > 0;
    }

    private void EndChange(string serviceId, DateTimeOffset now, string error)
    {
        if (_changes.Remove(serviceId, out var span))
        {
            emit(span with { End = now, Error = error });
        }
    }

    private void EndTask(StartingTask starting, SwarmTask task, DateTimeOffset now, string error)
    {
        _tasks.Remove(task.Id);
        EndState(starting, now);
        emit(
            starting.Span with
            {
                End = now,
                Error = error,
                Attributes =
                [
                    ("swarm.service.name", task.ServiceName),
                    ("swarm.task.name", task.Name),
                    ("swarm.task.state", NameOf(task.ShownState)),
                    ("swarm.node.id", task.NodeId),
                ],
            }
        );
    }

    private void EndState(StartingTask task, DateTimeOffset now) =>
        emit(new TraceSpan(task.Span.Trace, $"{task.Span.Key}/{task.State}", task.Span.Key, NameOf(task.State), task.Since, now));

    private static string NameOf(TaskState state) => state.ToString().ToLowerInvariant();

    /// <param name="Since">When the task entered <paramref name="State"/>.</param>
    private sealed record StartingTask(TraceSpan Span, TaskState State, DateTimeOffset Since);
}

using System.Text.Json;
using Swarm.Api.Wire;
using Swarm.Chaos.Access;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Stacks;

/// <summary>Remembers the services and tasks before an update or a rollback, and waits until that is complete.</summary>
internal sealed class Rollout(ClusterAccess cluster, StackWatch stack, IReadOnlyDictionary<string, Service> before)
{
    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly IReadOnlyList<StackTask> _old = stack.Tasks;

    public static async Task<Rollout> BeforeAsync(ClusterAccess cluster, StackWatch stack, CancellationToken cancellation) =>
        new(cluster, stack, (await ServicesAsync(cluster, cancellation)).ToDictionary(service => service.ID));

    public static bool IsJob(Service service) => service.Spec!.Mode is { ReplicatedJob: not null } or { GlobalJob: not null };

    public bool IsNew(Service service) => !before.ContainsKey(service.ID);

    /// <summary>Returns the services that are new, or have another spec than before.</summary>
    public async Task<List<Service>> ChangedAsync(CancellationToken cancellation) =>
        [
            .. (await ServicesAsync(cluster, cancellation)).Where(service =>
                IsNew(service) || Text(service.Spec!) != Text(before[service.ID].Spec!)
            ),
        ];

    /// <summary>Returns the old tasks that the current spec of a service replaces.</summary>
    public List<StackTask> Replaced(Service service)
    {
        if (IsNew(service) || IsJob(service) || Template(service) == Template(before[service.ID]))
        {
            return [];
        }

        return [.. _old.Where(task => stack.IdOf(task.Service) == service.ID)];

        static string Template(Service one) => Text(new ServiceSpec { TaskTemplate = one.Spec!.TaskTemplate });
    }

    /// <summary>Returns why the services did not reach their current specs, or <c>null</c> once they have.</summary>
    public async Task<string?> WaitAsync(IReadOnlyList<string> ids, RolloutKind kind, CancellationToken cancellation)
    {
        var (left, progress) = (int.MaxValue, cluster.Time.GetTimestamp());
        while (true)
        {
            var tasks = await cluster.AskAsync((client, token) => client.TasksAsync(token), RequestLimit, cancellation);
            await stack.LookAsync(cancellation);
            var services = (await ServicesAsync(cluster, cancellation)).Where(service => ids.Contains(service.ID)).ToList();
            if (services.Find(service => service.UpdateStatus?.Wait == "Promotion") is { } canary)
            {
                await stack.Manager.PromoteServiceAsync(canary, cancellation);
                continue;
            }

            if (services.Select(service => Failure(service, tasks, kind)).FirstOrDefault(text => text is not null) is { } failure)
            {
                return failure;
            }

            if (services.Find(service => !IsComplete(service, tasks, kind)) is not { } open)
            {
                return null;
            }

            var old = tasks.Count(task => services.Exists(service => IsOld(task, service)));
            if (old < left)
            {
                (left, progress) = (old, cluster.Time.GetTimestamp());
            }
            else if (cluster.Time.GetElapsedTime(progress) > Limit + Waits(open.Spec!.UpdateConfig))
            {
                return $"the update of {open.Spec.Name} was stuck for {Limit.TotalMinutes} minutes: {open.UpdateStatus?.Message}";
            }

            await Task.Delay(PollInterval, cluster.Time, cancellation);
        }
    }

    private static Task<IReadOnlyList<Service>> ServicesAsync(ClusterAccess cluster, CancellationToken cancellation) =>
        cluster.AskAsync((client, token) => client.ServicesAsync(token), RequestLimit, cancellation);

    private static string Text(ServiceSpec spec) => JsonSerializer.Serialize(spec, SwarmJson.Default.ServiceSpec);

    private static TimeSpan Waits(UpdateConfig? update) =>
        new(((update?.Delay ?? 0) + (update?.Monitor ?? 0)) / TimeSpan.NanosecondsPerTick);

    private static bool IsOld(TaskInspect task, Service service) =>
        task.ServiceID == service.ID && task.Revision != service.Revision && task.Status?.State == "running";

    private static List<TaskInspect> Execution(Service job, IEnumerable<TaskInspect> tasks) =>
        [.. tasks.Where(task => task.ServiceID == job.ID && task.JobIteration?.Index == job.JobStatus?.JobIteration?.Index)];

    /// <summary>Returns the state of this update. Until it begins, a service may still show that of the one before.</summary>
    private string? State(Service service) =>
        service.UpdateStatus?.StartedAt == before.GetValueOrDefault(service.ID)?.UpdateStatus?.StartedAt
            ? null
            : service.UpdateStatus?.State;

    private string? Failure(Service service, IReadOnlyList<TaskInspect> tasks, RolloutKind kind)
    {
        if (IsJob(service))
        {
            var failed = Execution(service, tasks).FindAll(task => task.Status?.State is "failed" or "rejected");
            var policy = service.Spec!.TaskTemplate!.RestartPolicy;
            var retries = policy?.Condition == "none" ? 0 : policy?.MaxAttempts;
            var isFinal =
                (policy is { Condition: "none" } or { MaxAttempts: > 0 } && (ulong)failed.Count > retries)
                || StartFailures.HasFailedInARow(failed);
            return isFinal ? $"the job {service.Spec.Name} failed: {failed[^1].Status!.Err}" : null;
        }

        var hasFailed =
            State(service) is "paused" or "rollback_paused"
            || (kind != RolloutKind.Rollback && State(service) is "rollback_started" or "rollback_completed");
        return hasFailed ? $"the update of {service.Spec!.Name} did not complete: {service.UpdateStatus!.Message}" : null;
    }

    private bool IsComplete(Service service, IReadOnlyList<TaskInspect> tasks, RolloutKind kind)
    {
        if (IsJob(service))
        {
            return service.JobStatus?.Held == true || Execution(service, tasks).Exists(task => task.Status?.State == "complete");
        }

        // The last old task may drop its requests, or ignore its signal, after its replacement has started.
        var hasOld = tasks.Any(task => IsOld(task, service));
        var isWatched = kind == RolloutKind.Version && State(service) == "updating";
        return Replaced(service).Count == 0 || !(hasOld || isWatched || stack.Incomplete.Any(one => one.Key == service.ID));
    }
}

internal enum RolloutKind
{
    Restart,

    /// <summary>It lasts until the managers have stopped watching the new tasks, because until then they may roll it back.</summary>
    Version,
    Rollback,
}

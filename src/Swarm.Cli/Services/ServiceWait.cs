using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Deployment;
using Swarm.Model.Convergence;
using WireTask = Swarm.Api.Wire.TaskInspect;

namespace Swarm.Cli.Services;

/// <summary>
/// Waits until services match their specs or have failed to, and prints the progress. Ctrl-C ends the wait and leaves the services alone.
/// </summary>
internal sealed class ServiceWait(Session session)
{
    private readonly EngineClient _client = session.Engine;

    private readonly long _start = session.Time.GetTimestamp();

    /// <summary>A service that has converged has no more news, and is <c>null</c>.</summary>
    private readonly Dictionary<string, PendingService?> _shown = [];

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Maximum number of distinct task errors printed per service.</summary>
    private const int MaxErrors = 20;

    /// <summary>The caller has changed only the number of replicas.</summary>
    public bool IsScaling { get; init; }

    /// <summary>The services as the caller read them before its request.</summary>
    public IReadOnlyList<Service> Before { get; init; } = [];

    /// <param name="isRollback">The caller requested a rollback.</param>
    /// <param name="isForced">The caller forced an update, which runs even a job with a schedule.</param>
    /// <returns>0 if all services converged. The others' failures are printed as errors.</returns>
    public async Task<int> WaitAsync(
        IEnumerable<string> services,
        bool quiet,
        CancellationToken cancellation,
        bool isRollback = false,
        bool isForced = false
    )
    {
        var pending = new List<PendingService>();
        foreach (var id in services.Distinct())
        {
            var service = await ServiceAsync(id, cancellation);
            var name = service.Spec?.Name ?? id;
            var isScheduled = service.JobStatus is not null && service.Spec?.Labels?.ContainsKey(Model.CronLabel.Name) == true;
            if (IsScaling && !HasNoReplicas(service) && service.UpdateStatus is { State: "paused" or "rollback_paused" } paused)
            {
                // Its tasks will not match its spec, however long the wait.
                session.Warn($"service {name} is scaled with its earlier spec, and is not waited for: {paused.Message}");
            }
            else if (isForced || !(isScheduled || service.JobStatus?.Held == true))
            {
                pending.Add(
                    new PendingService(
                        service.ID,
                        name,
                        new ServiceWatch(isRollback, Before.FirstOrDefault(one => one.ID == service.ID)?.UpdateStatus)
                    )
                    {
                        Given = id,
                        IsJob = service.JobStatus is not null,
                    }
                );
            }
            else if (!quiet)
            {
                var when = isScheduled ? $"by its schedule: see swarm cron history {name}" : "after an update with --force";
                await session.Out.WriteLineAsync($"job {name} runs {when}");
            }
        }

        var hasSeveral = pending.Count > 1;
        var status = 0;
        while (pending.Count > 0)
        {
            foreach (var waited in pending.ToList())
            {
                var awaited = pending.Select(other => other.Name).ToList();
                if (await PollAsync(waited, awaited, quiet, hasSeveral, cancellation) is not { } verdict)
                {
                    continue;
                }

                pending.Remove(waited);
                if (verdict.Failure is { } failure)
                {
                    status = 1;
                    await session.Error.WriteLineAsync(failure);
                }
                else if (verdict.Hold is { } hold)
                {
                    await session.Error.WriteLineAsync(hold);
                }
                else if (!quiet)
                {
                    await session.Out.WriteLineAsync(waited.IsJob ? "job complete" : $"verify: Service {waited.Given} converged");
                }
            }

            if (pending.Count > 0)
            {
                // The API has no events for task states.
                await System.Threading.Tasks.Task.Delay(PollInterval, session.Time, cancellation);
            }
        }

        return status;
    }

    /// <summary>Prints the news of services whose outcome the managers decide. Call it again and again.</summary>
    public async Task ShowAsync(List<(string Id, string Name)> services, bool quiet, CancellationToken cancellation)
    {
        var names = services.ConvertAll(service => service.Name);
        foreach (var (id, name) in services)
        {
            _shown.TryAdd(id, new PendingService(id, name, new ServiceWatch(isRollback: true)) { Given = name });
            if (_shown[id] is { } shown && await PollAsync(shown, names, quiet, hasSeveral: true, cancellation) is { Failure: null })
            {
                _shown[id] = null;
            }
        }
    }

    /// <param name="awaited">Names of the services that may still converge.</param>
    private async Task<ServiceVerdict?> PollAsync(
        PendingService waited,
        List<string> awaited,
        bool quiet,
        bool hasSeveral,
        CancellationToken cancellation
    )
    {
        Service service;
        IReadOnlyList<WireTask> tasks;
        try
        {
            service = await ServiceAsync(waited.Id, cancellation);
            tasks = await Polling.AskAsync(session, () => TasksAsync(service, cancellation), cancellation);
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return ServiceVerdict.Failed($"service {waited.Name} was removed before it converged");
        }

        var dependencies = Model.DependencyLabel.TryParse(service.Spec?.Labels?.GetValueOrDefault(Model.DependencyLabel.Name)) ?? [];
        var expectsDependency = dependencies.Any(other => awaited.Contains(other.Service));
        var (progress, verdict) = waited.Watch.Look(service, tasks, expectsDependency, session.Time.GetElapsedTime(_start));
        if (!quiet)
        {
            var line = $"overall progress: {progress.Done} out of {progress.Wanted} tasks{(service.JobStatus is null ? "" : " complete")}";
            await PrintAsync(waited, tasks, hasSeveral ? $"{waited.Name}: {line}" : line, progress.IsComplete, cancellation);
        }

        if (!waited.HasHint && MayAwaitPeers(service, progress) && tasks.Any(TaskObstacles.IsUnhealthy))
        {
            waited.HasHint = true;
            session.Warn($"service {waited.Name} does not become healthy: {Model.DiscoveryLabel.Hint}");
        }

        if (verdict is { Failure: null } && progress.Wanted == 0 && service.Spec?.Mode is { Global: not null } or { GlobalJob: not null })
        {
            var needs = (service.Spec.TaskTemplate?.Placement?.Constraints ?? []).DefaultIfEmpty("its needs");
            session.Warn($"service {waited.Name} has no task: no available node meets {string.Join(" and ", needs)}");
        }

        return
            verdict is { IsUpdateFailure: true }
            && await LastErrorAsync(waited.Id, cancellation) is { } error
            && !verdict.Failure!.Contains(error, StringComparison.Ordinal)
            ? ServiceVerdict.Failed($"{verdict.Failure}: {error}")
            : verdict;
    }

    /// <summary>Replicas of a clustered program may wait for each other to become healthy. An update has the old ones.</summary>
    private static bool MayAwaitPeers(Service service, Progress progress) =>
        progress is { Done: 0, Wanted: > 1 }
        && service is { UpdateStatus: null, Spec: { TaskTemplate.Networks.Count: > 0 } spec }
        && spec.Labels?.ContainsKey(Model.DiscoveryLabel.Name) != true;

    private static bool HasNoReplicas(Service service) => service.Spec?.Mode?.Replicated?.Replicas == 0;

    private Task<Service> ServiceAsync(string id, CancellationToken cancellation) =>
        Polling.AskAsync(session, () => _client.ServiceAsync(id, cancellation), cancellation);

    /// <summary>Without replicas, the tasks of any spec must stop, which a node that is down cannot report.</summary>
    private async Task<IReadOnlyList<WireTask>> TasksAsync(Service service, CancellationToken cancellation)
    {
        KeyValuePair<string, string> ofService = new("service", service.ID);
        if (!HasNoReplicas(service))
        {
            return await _client.TasksAsync(cancellation, ofService, new("_up-to-date", "true"));
        }

        var tasks = (await _client.TasksAsync(cancellation, ofService)).Where(WireFacts.HasContainer).ToList();
        var nodes = tasks.Count == 0 ? [] : await _client.NodesAsync(cancellation);
        return tasks.FindAll(task => nodes.Any(node => node.ID == task.NodeID && node.Status?.State != "down"));
    }

    /// <summary>Returns the latest error of any task. After a rollback, the failed tasks belong to an earlier spec.</summary>
    private async Task<string?> LastErrorAsync(string id, CancellationToken cancellation) =>
        (await _client.TasksAsync(cancellation, new KeyValuePair<string, string>("service", id)))
            .Where(task => task.Status is { State: "failed" or "rejected", Err.Length: > 0 })
            .OrderBy(task => (task.Sequence, task.Status!.Timestamp))
            .Select(TaskErrors.Of)
            .LastOrDefault();

    private async System.Threading.Tasks.Task PrintAsync(
        PendingService waited,
        IReadOnlyList<WireTask> tasks,
        string line,
        bool isComplete,
        CancellationToken cancellation
    )
    {
        if (line != waited.Printed)
        {
            waited.Printed = line;
            await session.Out.WriteLineAsync(line);
        }

        // Why earlier tasks were stopped is no news, and neither is a failure from which the service had recovered when the wait began.
        var ended = tasks.Where(task => task.Status?.State is "failed" or "rejected").ToList();
        waited.Recovered ??= [.. ended.Where(_ => isComplete).Select(task => task.ID)];
        var troubled = tasks
            .Where(task => ended.Contains(task) || task.IsAwaited == true || task.DesiredState is not ("shutdown" or "remove"))
            .ExceptBy(waited.Recovered, task => task.ID);
        foreach (var task in troubled)
        {
            if (TaskErrors.Of(task) is { } error && waited.Errors.Count < MaxErrors && waited.Errors.Add(error))
            {
                await session.Out.WriteLineAsync($"  {error}");
                await WithheldOutput.ShowAsync(session, task, cancellation);
            }
        }
    }

    private sealed class PendingService(string id, string name, ServiceWatch watch)
    {
        internal string Id { get; } = id;

        internal ServiceWatch Watch { get; } = watch;

        internal HashSet<string> Errors { get; } = [];

        internal HashSet<string>? Recovered { get; set; }

        internal string Name { get; } = name;

        internal bool IsJob { get; init; }

        /// <summary>The name or id by which the caller knows it.</summary>
        public required string Given { get; init; }

        internal bool HasHint { get; set; }

        internal string Printed { get; set; } = "";
    }
}

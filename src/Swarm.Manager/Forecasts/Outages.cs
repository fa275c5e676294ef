using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <summary>Watches a rehearsal for services that lose their last task. A task that has been told to stop gets no more requests.</summary>
internal sealed class Outages
{
    private readonly StoreView _before;
    private readonly HashSet<string> _interrupted;

    /// <param name="requested">The view after the request, which may have removed a node.</param>
    internal Outages(StoreView before, StoreView requested)
    {
        _before = before;
        _interrupted = [.. before.Services.Select(service => service.Id).Where(id => !Serving(requested, id).Any())];
    }

    internal void Observe(StoreCommit commit)
    {
        var stopped = commit.Changes.Select(change => change.Old).OfType<SwarmTask>().Where(task => task.Status.IsUp);
        _interrupted.UnionWith(stopped.Select(task => task.ServiceId).Distinct().Where(id => !Serving(commit.View, id).Any()));
    }

    internal List<Outage> Of(StoreView after, Certainty certainty) =>
        [
            .. from service in after.Services.OrderBy(service => service.UniqueName, StringComparer.Ordinal)
            where _interrupted.Contains(service.Id) && IsMeantToServe(service) && Serving(_before, service.Id).Any()
            let lasts = !Serving(after, service.Id).Any()
            select new Outage(service.Spec.Annotations.Name, lasts) { IsCertain = certainty.Covers(service.Id) },
        ];

    private static bool IsMeantToServe(Service service) =>
        service is { PendingDelete: false, Spec: { Mode: ServiceMode.Global } or { Mode: ServiceMode.Replicated, Replicas: > 0 } };

    private static IEnumerable<SwarmTask> Serving(StoreView view, string serviceId) =>
        view.TasksOfService(serviceId).Where(task => task.DesiredState == TaskState.Running && ServingTasks.Serves(view, task));
}

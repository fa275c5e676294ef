using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Forecasts.Rehearsals;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <summary>Watches a rehearsal for services that lose their last task. A task that has been told to stop gets no more requests.</summary>
internal sealed class Outages
{
    private readonly StoreView _before;
    private readonly HashSet<string> _interrupted;

    /// <summary>The services that have an outage or not, depending on which node answers first.</summary>
    private readonly HashSet<string> _byChance = [];

    /// <param name="requested">The view after the request, which may have removed a node.</param>
    internal Outages(StoreView before, StoreView requested)
    {
        _before = before;
        _interrupted = [.. before.Services.Select(service => service.Id).Where(id => !Serving(requested, id).Any())];
    }

    internal void Observe(Scene scene)
    {
        var view = scene.Commit.View;
        var stopped = scene
            .Commit.Changes.Where(change => IsUp(change.Old) && !IsUp(change.New))
            .Select(change => (SwarmTask)change.Object);
        foreach (var tasks in stopped.GroupBy(task => task.ServiceId))
        {
            var isDown = !Serving(view, tasks.Key).Any();
            if (scene.IsLate && view.Services.Find(tasks.Key) is { } service && IsChance(view, service, [.. tasks], isDown))
            {
                _byChance.Add(tasks.Key);
            }
            else if (isDown)
            {
                _interrupted.Add(tasks.Key);
            }
        }
    }

    internal List<Outage> Of(StoreView after, Certainty certainty) =>
        [
            .. from service in after.Services.OrderBy(service => service.UniqueName, StringComparer.Ordinal)
            where _interrupted.Contains(service.Id) || _byChance.Contains(service.Id)
            where IsMeantToServe(service) && Serving(_before, service.Id).Any()
            let lasts = !Serving(after, service.Id).Any()
            let isCertain = certainty.Covers(service.Id) && (lasts || _interrupted.Contains(service.Id))
            select new Outage(service.Spec.Annotations.Name, lasts) { IsCertain = isCertain },
        ];

    private bool IsChance(StoreView view, Service service, List<SwarmTask> stopped, bool isDown)
    {
        var slots = stopped.Select(task => SlotKey.Of(task, service.Spec.Mode)).ToHashSet();
        if (isDown)
        {
            // Only an update stops its tasks as a group. Otherwise the first slot that stops may be back in time.
            var hasMovingData = stopped.SelectMany(new VolumeMap(view).Of).Any(volume => volume.Move is not null);
            var areStoppedSingly = stopped.Count > 1 && (hasMovingData || service.Update?.Phase != UpdatePhase.Running);
            return areStoppedSingly || view.TasksOfService(service.Id).Any(IsReturningInOtherSlot);
        }

        // Tasks that stop together do not wait for the new task of another slot, which an ideal node has started just in time.
        return Serving(view, service.Id).All(IsNewInOtherSlot) && ServingTasks.StopTogether(view, service);

        bool IsReturningInOtherSlot(SwarmTask task) =>
            task is { DesiredState: <= TaskState.Running, SlotHadNode: true, Status.Obstacle: not TaskObstacle.NoNode }
            && !slots.Contains(SlotKey.Of(task, service.Spec.Mode));

        bool IsNewInOtherSlot(SwarmTask task) => !IsUp(_before.Tasks.Find(task.Id)) && !slots.Contains(SlotKey.Of(task, service.Spec.Mode));
    }

    private static bool IsUp(IStoreObject? record) => record is SwarmTask { DesiredState: TaskState.Running, Status.IsUp: true };

    private static bool IsMeantToServe(Service service) =>
        service is { PendingDelete: false, Spec: { Mode: ServiceMode.Global } or { Mode: ServiceMode.Replicated, Replicas: > 0 } };

    private static IEnumerable<SwarmTask> Serving(StoreView view, string serviceId) =>
        view.TasksOfService(serviceId).Where(task => task.DesiredState == TaskState.Running && ServingTasks.Serves(view, task));
}

using Swarm.Manager.Control.Requests;
using Swarm.Manager.Forecasts.Rehearsals;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <summary>
/// Finds the results of a rehearsal that depend on how long containers take. The first wave does not: what the leader places in one batch
/// before any node has answered. A later decision does if something that it reads may be changing at the same time.
/// </summary>
internal sealed class Races(StoreView before, StoreView requested)
{
    private readonly List<Act> _acts = [];

    internal void Observe(Scene scene) => _acts.AddRange(Act.In(scene));

    internal Certainty Judge(StoreView after)
    {
        var isOneWave = IsOneWave();
        var later = _acts.Where(act => act.IsLate || !isOneWave).ToList();
        var inOrder = ServicesOf(later).Except(ServicesOf(_acts.Where(act => act.Overlaps))).ToHashSet();

        // The choice of a node reads the tasks of all services. A task with only one node reads nothing but the room there.
        var changeNodes = ServicesOf(later.Where(act => act.Kind != ActKind.Waits || act.NeedsRoom));
        var changeRoom = ServicesOf(later.Where(act => act.NeedsRoom && act.Kind != ActKind.Returns));
        var racing = ServicesOf(later.Where(IsRacing));
        if (!later.Exists(act => act.NeedsRoom && act.IsDecision && racing.Contains(act.Task.ServiceId)))
        {
            return new(racing, settled: [.. FirstWave()]);
        }

        // A race for room may have losers. Others may then get their room, wait for them, or be rolled back with them.
        var waiting = after.Tasks.Where(task => task.Status.Obstacle == TaskObstacle.NoNode && KeptPlaces.NeedsRoom(task));
        racing.UnionWith(waiting.Select(task => task.ServiceId));
        racing.UnionWith(ServicesOf(later.Where(act => act.IsDecision && act.NeedsRoom)));
        racing.UnionWith(after.Services.Where(FollowsOthers).Select(service => service.Id));
        return new(racing, settled: [.. FirstWave().Where(id => !MayBeUndone(after, id))]);

        bool IsRacing(Act act) =>
            act.Kind switch
            {
                ActKind.Chooses => IsDisturbed(act, changeNodes),
                ActKind.Returns or ActKind.Waits => act.NeedsRoom && IsDisturbed(act, changeRoom),
                _ => false,
            };

        bool IsDisturbed(Act act, HashSet<string> others) =>
            others.Any(id => id != act.Task.ServiceId) || (act.IsLate && !inOrder.Contains(act.Task.ServiceId));

        IEnumerable<string> FirstWave() =>
            _acts.Where(act => isOneWave && act is { IsLate: false, Kind: ActKind.Chooses or ActKind.Returns }).Select(act => act.Task.Id);
    }

    private static HashSet<string> ServicesOf(IEnumerable<Act> acts) => [.. acts.Select(act => act.Task.ServiceId)];

    private bool MayBeUndone(StoreView after, string taskId) =>
        after.Services.Find(after.Tasks.Find(taskId)?.ServiceId ?? "") is not { } service
        || IsDeployed(service)
        || (service.Update is { } update && update.StartedAt >= before.Now);

    private bool FollowsOthers(Service service) =>
        IsDeployed(service)
        || (service.Spec.Annotations.Labels.ContainsKey(DependencyLabel.Name) && _acts.Exists(act => act.Task.ServiceId == service.Id));

    private bool IsDeployed(Service service) => requested.RunningDeploymentOf(service.Stack()) is not null;

    /// <summary>The loops race each other too, if services are written in several commits or placed in several batches.</summary>
    private bool IsOneWave()
    {
        var early = _acts.FindAll(act => !act.IsLate);
        var services = ServicesOf(early);
        var requests = services.Select(id => requested.Services.Find(id)?.Meta.Version).Where(version => version > before.Index);
        var firstBatch = early.Find(act => act.IsDecision && act.Task.Id.Length > 0)?.Index;
        return services.Count <= 1 || (requests.Distinct().Count() <= 1 && !early.Exists(act => act.Index > firstBatch));
    }
}

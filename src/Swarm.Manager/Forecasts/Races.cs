using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Forecasts.Rehearsals;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <summary>
/// Finds the results of a rehearsal that depend on timing. The first wave does not: what the leader places in one batch before any node
/// has answered. A later decision does if something that it reads may be changing at the same time.
/// </summary>
internal sealed class Races(StoreView before, StoreView requested)
{
    private readonly List<Act> _acts = [];

    /// <summary>The clock of a view goes on with the rehearsal.</summary>
    private readonly DateTimeOffset _start = before.Now;

    internal void Observe(Scene scene) => _acts.AddRange(Act.In(scene));

    internal Certainty Judge(StoreView after)
    {
        var wave = FirstWave();
        var later = _acts[wave.Count..];
        var racing = RacingIn(later);
        racing.UnionWith(SharersOfNewVolumes(after));
        var settled = wave.Where(act => act.Kind is ActKind.Chooses or ActKind.Returns).Select(act => act.Task);

        var tasksRace = later.Exists(act => act.ReadsRoom && racing.Contains(act.Task.ServiceId));
        var withStuckData = tasksRace || _acts.Exists(TakesFreedRoom) ? WithStuckData(after) : [];

        // A race for room may have losers. Others may then get their room, wait for them, or be rolled back with them.
        if (tasksRace || withStuckData.Count > 0)
        {
            racing.UnionWith(withStuckData);
            racing.UnionWith(ServicesOf(later.Where(act => act.ReadsRoom)));
            racing.UnionWith(after.Tasks.Where(WaitsForRoom).Select(task => task.ServiceId));
            racing.UnionWith(ServicesOf(_acts).Where(id => after.Services.Find(id) is { } service && HasDependencies(service)));
            racing.UnionWith(after.Services.Where(IsDeployed).Select(service => service.Id));
            settled = settled.Where(task => !MayBeRolledBack(after.Services.Find(task.ServiceId)));
        }

        return new(racing, [.. settled.Select(task => task.Id)]);
    }

    private static HashSet<string> ServicesOf(IEnumerable<Act> acts) => [.. acts.Select(act => act.Task.ServiceId)];

    private static bool WaitsForRoom(SwarmTask task) => task.Status.Obstacle == TaskObstacle.NoNode && KeptPlaces.NeedsRoom(task);

    private static bool HasDependencies(Service service) => service.Spec.Annotations.Labels.ContainsKey(DependencyLabel.Name);

    /// <summary>Returns the services whose data must move and has found no room. Their moves compete with the scheduler for it.</summary>
    private static List<string> WithStuckData(StoreView view)
    {
        var map = new VolumeMap(view);
        var users = VolumeGroup.All(map).Where(new MovePlan(map, view.Now).IsMisplaced).SelectMany(group => group.Users);
        return [.. users.Where(user => KeptPlaces.NeedsRoom(KeptPlaces.WithPorts(view, user))).Select(user => user.ServiceId)];
    }

    /// <summary>The service that is placed first chooses the node of such a volume, and the others follow it.</summary>
    private IEnumerable<string> SharersOfNewVolumes(StoreView after) =>
        from volume in after.Volumes
        where before.Volumes.Find(volume.Id) is not { NodeId.Length: > 0 }
        let services = volume.Users.Select(user => after.Services.FindByName(user.ServiceName)?.Id).OfType<string>().ToHashSet()
        where services.Count > 1
        from id in services
        select id;

    private bool TakesFreedRoom(Act act)
    {
        var mayHaveWaited = act.IsLate || before.Tasks.Find(act.Task.Id) is not null;
        return act is { Kind: ActKind.Chooses or ActKind.Returns, ReadsRoom: true } && mayHaveWaited;
    }

    private bool IsDeployed(Service service) => requested.RunningDeploymentOf(service.Stack()) is not null;

    private bool MayBeRolledBack(Service? service) => service is null || IsDeployed(service) || service.Update?.StartedAt >= _start;

    /// <summary>Returns the acts up to the scheduler's first batch, or none if the loops of the leader race each other for that.</summary>
    private List<Act> FirstWave()
    {
        var early = _acts.FindAll(act => !act.IsLate);
        var end = early.Find(act => act.IsOfScheduler)?.Index ?? long.MaxValue;
        var wave = early.FindAll(act => act.Index <= end);
        var services = ServicesOf(early);

        var versions = services.Select(id => requested.Services.Find(id)?.Meta.Version).Where(version => version > before.Index);
        var hasSeveralRequests = versions.Distinct().Count() > 1;
        var hasLatecomer = !services.SetEquals(ServicesOf(wave));

        // The scheduler may place its batch before it sees which room a move has claimed.
        var forRoom = wave.FindAll(act => act.ReadsRoom);
        var mayMissClaim = forRoom.Exists(act => act.Kind == ActKind.Moves) && forRoom.Exists(act => act.IsOfScheduler);
        return hasSeveralRequests || hasLatecomer || mayMissClaim ? [] : wave;
    }

    /// <summary>Returns the services with a decision that another service, or another step of their own, may overtake.</summary>
    private HashSet<string> RacingIn(List<Act> later)
    {
        var changeLoad = ServicesOf(later.Where(act => act.ChangesLoad));
        var changeRoom = ServicesOf(later.Where(act => act.ChangesRoom));
        var overlapping = ServicesOf(_acts.Where(act => act.Overlaps));
        return ServicesOf(later.Where(IsRacing));

        bool IsRacing(Act act)
        {
            var own = act.Task.ServiceId;
            var racesForLoad = act.ReadsLoad && changeLoad.Any(id => id != own);
            var racesForRoom = act.ReadsRoom && changeRoom.Any(id => id != own);
            var racesItself = act.IsLate && overlapping.Contains(own) && (act.HasChoice || act.ReadsRoom);
            return racesForLoad || racesForRoom || racesItself;
        }
    }
}

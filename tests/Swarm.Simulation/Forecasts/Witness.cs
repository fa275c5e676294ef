using Swarm.Manager.Forecasts;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Simulation.World;
using Swarm.Store;
using Outage = Swarm.Manager.Forecasts.Outage;

namespace Swarm.Simulation.Forecasts;

/// <summary>Reports what happens in the terms of a forecast, without the code that makes one. For data it looks at the disks.</summary>
internal sealed class Witness(SimulatedCluster world)
{
    private readonly StoreView _before = world.Store.View;
    private readonly Dictionary<(string NodeId, string Volume), string> _data = DataOn(world);
    private readonly HashSet<string> _interrupted = [];

    internal void Observe(StoreCommit commit) => _interrupted.UnionWith(Serving(_before).Except(Serving(commit.View)));

    internal Forecast Report()
    {
        var after = world.Store.View;
        var (old, now) = (SlotsOf(_before), SlotsOf(after));
        List<SlotChange> slots = [];
        List<DataChange> data = [.. MovedVolumes()];
        foreach (var key in old.Select(slot => slot.Key).Union(now.Select(slot => slot.Key)))
        {
            var present = old[key].FirstOrDefault(task => task.Status.State == TaskState.Running);
            var placed = now[key].FirstOrDefault(task => task.Status.State >= TaskState.Running);
            if (ChangeOf(key.Service, key.Slot, present, placed, [.. old[key]], [.. now[key]]) is { } change)
            {
                slots.Add(change);
                data.AddRange(present is null ? [] : LeftBy(present, placed, change, after));
            }
        }

        var outages =
            from name in _interrupted
            where after.Services.FindByName(name)?.Spec is { Mode: ServiceMode.Global } or { Mode: ServiceMode.Replicated, Replicas: > 0 }
            select new Outage(name, Lasts: !Serving(after).Contains(name));
        return new(slots, [.. data.Concat(LostVolumes(after)).Distinct()], [.. outages]);
    }

    private static Dictionary<(string, string), string> DataOn(SimulatedCluster world) =>
        (
            from machine in world.Machines
            from copy in machine.Volumes.Copies
            where copy.State == Rpc.Volumes.CopyState.Live
            select KeyValuePair.Create((machine.Id, copy.Name), copy.Data.Id)
        ).ToDictionary();

    private static IEnumerable<string> Serving(StoreView view) =>
        from task in view.Tasks
        where task is { DesiredState: TaskState.Running, Status.State: TaskState.Running }
        where view.Nodes.Find(task.NodeId)?.Status.State == NodeState.Ready
        select task.ServiceName;

    private static ILookup<(string Service, ulong Slot, string NodeId), SwarmTask> SlotsOf(StoreView view) =>
        view
            .Tasks.Where(task => task.DesiredState <= TaskState.Running)
            .ToLookup(task => (task.ServiceName, task.Slot, task.Slot == 0 ? task.NodeId : ""));

    private static SlotChange? ChangeOf(
        string service,
        ulong slot,
        SwarmTask? present,
        SwarmTask? placed,
        List<SwarmTask> old,
        List<SwarmTask> now
    )
    {
        var change = new SlotChange(service, slot, SlotAction.Start, present?.NodeId ?? "", placed?.NodeId ?? "");
        if (placed is not null && !old.Exists(task => task.Id == placed.Id && task.Status.State >= TaskState.Running))
        {
            var action = change.FromNodeId == change.ToNodeId ? SlotAction.Replace : SlotAction.Move;
            return present is null ? change : change with { Action = action };
        }

        var earlier = NewestWaiting(old);
        if (NewestWaiting(now) is { } waiting)
        {
            var goesOn = earlier?.Id == waiting.Id || earlier?.Status.Error == waiting.Status.Error;
            var isNews = !goesOn || present?.Id != placed?.Id;
            var wait = change with { Action = SlotAction.Wait, ToNodeId = "", Reason = waiting.Status.Error };
            return isNews ? wait with { KeepsRunning = present is not null && present.Id == placed?.Id } : null;
        }

        return (present ?? earlier) is not null && now.Count == 0 ? change with { Action = SlotAction.Stop } : null;
    }

    private static SwarmTask? NewestWaiting(List<SwarmTask> slot) =>
        slot.Where(task => task.Status.State < TaskState.Assigned).MaxBy(task => task.Meta.CreatedAt);

    private static string NameOf(ServiceVolume volume) =>
        volume.Anonymous is { } mount ? $"an anonymous volume at {mount.Target}" : $"volume {volume.Name}";

    private IEnumerable<string> UsersOf(ServiceVolume volume) =>
        volume.Users.Select(user => user.ServiceName).Where(name => _before.Services.FindByName(name) is not null);

    private IEnumerable<DataChange> MovedVolumes() =>
        from volume in _before.Volumes
        from copy in DataOn(world)
        where copy.Key.Item1 != volume.NodeId && copy.Value == _data.GetValueOrDefault((volume.NodeId, volume.Name))
        where !_data.ContainsKey(copy.Key)
        from user in UsersOf(volume)
        select new DataChange(user, NameOf(volume), DataFate.Moves, volume.NodeId, copy.Key.Item1);

    private IEnumerable<DataChange> LostVolumes(StoreView after) =>
        from volume in _before.Volumes
        let losesNode = _before.Nodes.Find(volume.NodeId) is not null && after.Nodes.Find(volume.NodeId) is null
        let old = _data.GetValueOrDefault((volume.NodeId, volume.Name))
        let used = DataOn(world).GetValueOrDefault((after.Volumes.Find(volume.Id)?.NodeId ?? "", volume.Name))
        let startsAnew = old is not null && used is not null && used != old
        where losesNode || startsAnew
        from user in UsersOf(volume)
        select new DataChange(user, NameOf(volume), DataFate.StaysBehind, volume.NodeId, "");

    private IEnumerable<DataChange> LeftBy(SwarmTask present, SwarmTask? next, SlotChange change, StoreView after)
    {
        var leaves = change.Action == SlotAction.Move || after.Nodes.Find(present.NodeId) is null;
        var paths = present.Spec.Container.Mounts.Where(mount => leaves && mount.Type == MountType.Bind).Select(mount => mount.Source);
        var named = NamedVolume.Of(present).Where(volume => leaves && !Finds(volume.Name)).Select(volume => $"volume {volume.Name}");
        var anonymous =
            from volume in KeptVolumes.UsedBy(present)
            let isKept = _before.Volumes.Any(record => record.Name == volume.Name)
            where leaves || (!isKept && change is { Action: not SlotAction.Stop, KeepsRunning: false })
            where !(isKept && Finds(volume.Name))
            select $"an anonymous volume at {volume.Target}";
        return paths
            .Concat(named)
            .Concat(anonymous)
            .Select(name => new DataChange(present.ServiceName, name, DataFate.StaysBehind, present.NodeId, ""));

        bool Finds(string volume) => DataOn(world).GetValueOrDefault((next?.NodeId ?? "", volume)) == _data[(present.NodeId, volume)];
    }
}

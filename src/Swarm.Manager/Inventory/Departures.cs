using System.Collections.Immutable;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Loops;
using Swarm.Manager.Membership;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

/// <summary>Says which data a node would take with it if it left the cluster.</summary>
public static class Departures
{
    /// <summary>A node that is removed by force may be in wrong hands, and must not be able to delay that for long.</summary>
    private static readonly TimeSpan RemovalPatience = TimeSpan.FromMinutes(1);

    private const int MaxNamed = 5;

    /// <summary>Returns the volumes that no node may prune. Those that a task has to itself come first, with their nodes.</summary>
    internal static ImmutableArray<UsedVolume> UsedVolumes(DataInventory data, DateTimeOffset now)
    {
        var plan = new MovePlan(data.Map, now);
        var owned = (
            from volume in data.View.Volumes
            where volume.HasData()
            from owner in data.OwnersOf(volume).Take(1)
            select Used(volume.Name, owner.Spec.Annotations.Name) with
            {
                NodeId = volume.NodeId,
                CopyId = volume.Identity?.CopyId ?? "",
                IsLeaving = IsLeaving(data.Map, plan, volume),
                IsWatched = data.Map.IsWatched(volume),
            }
        ).ToList();
        var others = data.VolumeNeeds.ExceptBy(owned.Select(volume => volume.Name), needs => needs.Key);
        return [.. owned, .. others.Select(needs => Used(needs.Key, needs.First().User.Service)), .. Abandoned(data)];

        UsedVolume Used(string name, string service) =>
            new()
            {
                Name = name,
                Service = service,
                IsLocal = data.VolumeNeeds[name].Any(need => need.Kind == DataKind.LocalVolume),
            };
    }

    /// <summary>Returns the volumes that the replicas of removed services have left. They are data, but a prune may delete them.</summary>
    private static IEnumerable<UsedVolume> Abandoned(DataInventory data)
    {
        var reported = data
            .View.Nodes.SelectMany(node => node.LocalVolumes)
            .Select(volume => volume.Name)
            .Where(name => !data.VolumeNeeds.Contains(name));
        var disposable = data.View.Services.SelectMany(service => MountClass.AllOf(service.Spec)).Where(mount => mount.IsDisposable);
        List<string> unneeded = [.. reported.Distinct().Order(StringComparer.Ordinal)];
        return unneeded
            .Except(unneeded.Count == 0 ? [] : disposable.Select(mount => mount.Source))
            .Select(name => new UsedVolume { Name = name, IsLocal = true });
    }

    /// <summary>Waits for the moves away from a node that is about to be removed.</summary>
    public static Task WaitAsync(IObjectStore store, string nodeId, TimeProvider time, CancellationToken cancellation) =>
        store.WaitUntilAsync(view => !HasLeavingVolumes(view, nodeId), RemovalPatience, time, cancellation);

    public static bool HasLeavingVolumes(StoreView view, string nodeId) =>
        UsedVolumes(new DataInventory(view), view.Now).Any(volume => volume.NodeId == nodeId && volume.IsLeaving);

    /// <summary>Waits until a node that was just demoted has left the Raft group. If it was the leader, that takes an election.</summary>
    public static Task WaitForDemotionAsync(IObjectStore store, string nodeId, TimeProvider time, CancellationToken cancellation) =>
        store.WaitUntilAsync(
            view => view.Nodes.Find(nodeId) is not { Spec.Role: NodeRole.Worker, Manager: not null },
            RoleReconciler.ChangeTimeout,
            time,
            cancellation
        );

    public static DepartureResponse Of(StoreView view, string nodeId)
    {
        var data = new DataInventory(view);
        var last = data.LastCopiesOn(nodeId).FindAll(item => item.IsNeeded || !item.IsContent);
        return new()
        {
            Warnings = [.. last.Select(item => WarningOf(item, data.Map.NameOfNode(nodeId)))],
            Deleted = Describe(last.Where(item => item.IsContent)),
        };
    }

    public static ImmutableArray<string> WarningsOf(StoreView view, string nodeId) => Of(view, nodeId).Warnings;

    /// <summary>Names the first items in one phrase, which is empty if there are none.</summary>
    internal static string Describe(IEnumerable<DataItem> items)
    {
        var names = items.Select(item => item.Description).Distinct().ToList();
        return string.Join(", ", names.Take(MaxNamed)) + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "");
    }

    private static string WarningOf(DataItem item, string node) =>
        item switch
        {
            { IsContent: true } => $"the cluster loses {item.Description}, whose last copy node {node} had",
            { Kind: DataKind.Volume } =>
                $"node {node} has the data of {item.Description}: keep its disk. The cluster finds the data if the machine joins again",
            _ => $"node {node} has the data of {item.Description}: keep its disk. Tasks on other nodes do not have that data",
        };

    /// <summary>A move that waits for its turn counts too.</summary>
    private static bool IsLeaving(VolumeMap map, MovePlan plan, ServiceVolume volume)
    {
        if (volume.Failure is not null || VolumeTexts.TroubleOf(map, volume) is not null)
        {
            return false;
        }

        return volume.Move is not null
            || (
                map.View.Nodes.Find(volume.NodeId)!.Spec.Availability == NodeAvailability.Drain
                && plan.TargetOf(VolumeGroup.Of(map, volume)) is not null
            );
    }
}

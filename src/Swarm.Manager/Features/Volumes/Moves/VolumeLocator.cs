using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Volumes.Moves;

/// <summary>
/// Gives each claim of a task a record, before the scheduler places the task. It asks the nodes first, because the data may be older
/// than the service: restored from a backup, or written before the cluster recorded volumes.
/// </summary>
internal sealed class VolumeLocator(IObjectStore store, VolumeNodes nodes, TimeProvider time)
{
    private const int ClaimsAtOnce = 100;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    internal async Task RunAsync(CancellationToken leading)
    {
        // Claims that wait for a node are left out until the next retry, so that they do not hold up the others.
        HashSet<string> postponed = new(StringComparer.Ordinal);
        while (true)
        {
            using var watch = store.Watch();
            var names = Unlocated(new VolumeMap(watch.Start)).Select(claim => claim.Name).Except(postponed).Take(ClaimsAtOnce).ToList();
            if (names.Count == 0)
            {
                var limit = postponed.Count > 0 ? RetryDelay : Timeout.InfiniteTimeSpan;
                await watch.WaitForAsync(commit => commit.Changes.Any(IsRelevant), limit, time, leading);
                postponed.Clear();
                continue;
            }

            var survey = await nodes.SurveyAsync(new CopyQuery { Names = [.. names], Measures = true }, leading);
            var map = new VolumeMap(store.View);
            var transaction = new StoreTransaction();
            HashSet<string> explained = new(StringComparer.Ordinal);
            foreach (var (task, name) in Unlocated(map).Where(claim => names.Contains(claim.Name)))
            {
                if (Locate(map, task, name, survey, transaction) is not { } silent)
                {
                    continue;
                }

                postponed.Add(name);
                if (explained.Add(task.Id))
                {
                    Explain(task, VolumeTexts.Searching(map, name, silent), transaction);
                }
            }

            await store.TryCommitAsync(transaction, time, leading);
        }
    }

    private static bool IsRelevant(StoreChange change) =>
        change.Object switch
        {
            SwarmTask task => VolumeMap.MayMount(task) && StepOf(change.Old as SwarmTask) != StepOf(task),
            Service service => NamedVolume.MayBeIn(service.Spec.Task),
            Node => NodeHealth.MattersToTasks(change.Old as Node, change.New as Node),
            var other => other is ServiceVolume,
        };

    private static (TaskState? Desired, bool HasStarted) StepOf(SwarmTask? task) =>
        (task?.DesiredState, task?.Status.Container is not null);

    /// <summary>Returns at most one claim for each name. Tasks that have a node come first, since they show where the data is.</summary>
    private static IEnumerable<(SwarmTask Task, string Name)> Unlocated(VolumeMap map) =>
        (
            from task in map.View.Tasks.In(VolumeMap.Mounters)
            where VolumeMap.IsActive(task)
            // The last tasks of a service that was scaled to 0 may have shared their volumes.
            where map.View.Services.Find(task.ServiceId)?.Spec is not { Mode: ServiceMode.Replicated, Replicas: 0 }
            from claim in map.ClaimsOf(task)
            group task by (task.ServiceId, claim.Name) into rivals
            let placed = rivals.Where(task => task.NodeId.Length > 0).DistinctBy(task => task.NodeId).ToList()
            let first = placed.FirstOrDefault() ?? rivals.First()

            // A service that is being scaled down to one replica does not know yet which one remains.
            where placed.Count <= 1 && NeedsRecord(map, first, rivals.Key.Name)
            orderby placed.Count descending
            select (first, rivals.Key.Name)
        ).DistinctBy(claim => claim.Name);

    private static bool NeedsRecord(VolumeMap map, SwarmTask task, string name)
    {
        if (map.Find(task, name) is not { } volume)
        {
            return task.NodeId.Length > 0 || map.View.Nodes.Any(node => VolumeMap.Suits(task, node));
        }

        // A task that was placed while no volume bound it keeps the data that it has written since.
        return task.NodeId.Length > 0
            && (task.Status.Container is not null || !volume.MayBeLeft())
            && task.NodeId != volume.NodeId
            && !volume.IsUnbound
            && !task.ExclusiveVolumes.Contains(name)
            && map.SwitchingOn(task.NodeId, task) is null
            && !NodeHealth.IsLost(map.View.Nodes.Find(task.NodeId));
    }

    /// <summary>Leaves the reasons of other loops alone, which would write them again.</summary>
    private static void Explain(SwarmTask task, string reason, StoreTransaction transaction)
    {
        if (task.Status.Error != reason && task.Status is { Error: "" } or { Obstacle: TaskObstacle.VolumeSearch })
        {
            transaction.Update(new WaitReason(TaskObstacle.VolumeSearch, reason).ApplyTo(task));
        }
    }

    /// <summary>Records the claim, or returns the node that must answer before the task may start with an empty volume.</summary>
    private static NodeCopies? Locate(VolumeMap map, SwarmTask task, string name, NodeCopies[] survey, StoreTransaction transaction)
    {
        var (known, former) = (map.Named(name).ToList(), map.Find(task, name));
        var found = survey
            .Where(node => node.Live(name) is not null && !known.Exists(volume => volume.OutdatedNodeIds.Contains(node.NodeId)))
            .ToList();
        var used = UsedNode(map, task, name, survey, found);
        var joined = used is null ? Shareable(map, task, known) : known.Find(volume => volume.NodeId == used || volume.IsUnbound);
        if (used is not null && joined is null && known.Find(volume => WouldBeEmptied(map, volume, task, used, found)) is { } kept)
        {
            joined = kept with { OutdatedNodeIds = kept.OutdatedNodeIds.Add(used) };
        }

        if (used is not null)
        {
            joined ??= known.Where(volume => Follows(map, volume, task, used)).Select(volume => Leave(map, volume, used)).FirstOrDefault();
        }

        // Two managers that create a record at once choose the same id, so that one of them fails.
        var id = Enumerable.Range(1, known.Count + 1).Select(number => $"{name}~{number}").First(one => map.View.Volumes.Find(one) is null);
        var volume = joined
            ?? new ServiceVolume
            {
                Id = id,
                Name = name,
                Recoveries = map.View.Cluster?.Recoveries ?? 0,
            };
        if (volume is { NodeId: "", Doubt: VolumeDoubt.None })
        {
            var holders = used is null ? Holders(map, task, volume, found) : [used];
            volume = WithHolder(map, volume, holders, survey);
        }

        var silent = survey.Where(node => node.IsAwaited(map.View)).MinBy(node => node.NodeId, StringComparer.Ordinal);
        if (silent is not null && map.View.Cluster?.WaitsForVolumes == true && map.View.PhaseOf(volume) == VolumePhase.New)
        {
            return silent;
        }

        var others = volume.Users.Where(user =>
            user.ServiceName != task.ServiceName && map.View.Services.FindByName(user.ServiceName) is not null
        );
        volume = volume with { Users = [.. others, new VolumeUser { ServiceName = task.ServiceName, Slot = task.Slot }] };
        if (former is not null && former.Id != volume.Id)
        {
            volume = Part(map, task, former, volume, transaction);
        }

        if (joined is null)
        {
            transaction.Create(volume);
        }
        else
        {
            transaction.Update(volume);
        }

        return null;
    }

    /// <summary>A record follows a task if no other service has it, or if it is unwritten and the others can come too.</summary>
    private static bool Follows(VolumeMap map, ServiceVolume volume, SwarmTask task, string used)
    {
        if (!volume.HasData())
        {
            return true;
        }

        if (volume.PendingCopyId.Length > 0)
        {
            return false;
        }

        return volume.Users.All(user => user.ServiceName == task.ServiceName)
            || (
                volume.Id == map.Find(task, volume.Name)?.Id
                && map.IsUnwritten(volume)
                && map.View.Nodes.Find(used) is { } node
                && VolumeGroup.Of(map, volume).Users.All(user => map.MayStay(user, node))
            );
    }

    /// <summary>Takes a record from its node. The copy there is set aside if it was unwritten, and otherwise counts as diverged.</summary>
    private static ServiceVolume Leave(VolumeMap map, ServiceVolume volume, string used)
    {
        var next = MoveSteps.KeepOthers(volume) with { NodeId = "", Move = null, FirstTaskId = "", Doubt = VolumeDoubt.None };
        if (volume.NodeId.Length > 0 && map.IsUnwritten(volume))
        {
            var writes = map.View.Nodes.Find(used)?.Description.ReportsWrites == true ? VolumeWrites.None : VolumeWrites.Unknown;
            return next with { Writes = writes, OutdatedNodeIds = [.. volume.OutdatedNodeIds.Union([volume.NodeId])] };
        }

        var left = new OtherVolumeCopy
        {
            NodeId = volume.NodeId,
            CopyId = volume.Identity?.CopyId ?? "",
            DataId = volume.Identity?.Id ?? "",
            Generation = volume.Identity?.Generation ?? 0,
            Size = volume.Size,
            HasDiverged = true,
            IsLeftBehind = true,
        };
        var hasFailedOver = volume.NodeId.Length > 0 && map.FailsOver(volume);
        return next with { Writes = VolumeWrites.Unknown, Others = hasFailedOver ? next.Others.Add(left) : next.Others };
    }

    /// <summary>Takes a task from its former record, and returns its new one. An unwritten volume ends with its last user.</summary>
    private static ServiceVolume Part(VolumeMap map, SwarmTask task, ServiceVolume former, ServiceVolume next, StoreTransaction transaction)
    {
        if (map.IsUnwritten(former) && !former.IsSwitching() && map.UsersOf(former).All(user => user.ServiceName == task.ServiceName))
        {
            transaction.Delete(former);
            return next with { OutdatedNodeIds = [.. next.OutdatedNodeIds.Union([former.NodeId])] };
        }

        transaction.Update(former with { Users = former.Users.RemoveAll(user => user.ServiceName == task.ServiceName) });
        return next;
    }

    /// <summary>Returns the node on which the service uses the volume, or last did if the data may still be there.</summary>
    private static string? UsedNode(VolumeMap map, SwarmTask task, string name, NodeCopies[] survey, List<NodeCopies> found)
    {
        if (task.NodeId.Length > 0 && map.SwitchingOn(task.NodeId, task) is null)
        {
            return task.NodeId;
        }

        var last = map
            .View.TasksOfService(task.ServiceId)
            .Where(one => one.Status.Container is not null && one.DesiredState != TaskState.Remove && NamedVolume.IsMountedBy(one, name))
            .MaxBy(one => one.Meta.CreatedAt)
            ?.NodeId;
        var isSilent = !map.Named(name).Any() && survey.Any(node => node.NodeId == last && node.Error is not null);
        return isSilent || found.Exists(node => node.NodeId == last) ? last : null;
    }

    /// <summary>Returns a volume whose services can run on one node with the task. Services that cannot keep separate data.</summary>
    private static ServiceVolume? Shareable(VolumeMap map, SwarmTask task, List<ServiceVolume> known) =>
        known.Find(volume => volume.IsUnbound || VolumeMap.Suits(task, map.View.Nodes.Find(volume.NodeId)))
        ?? known.Find(volume =>
            map.View.Nodes.Any(node => VolumeGroup.Of(map, volume).Users.Append(task).All(user => VolumeMap.Suits(user, node)))
        );

    /// <summary>Returns the nodes with data that the task may take. Data of other containers is not taken from them.</summary>
    private static List<string> Holders(VolumeMap map, SwarmTask task, ServiceVolume volume, List<NodeCopies> found) =>
        [
            .. from node in found
            let copy = node.Live(volume.Name)!
            where !copy.IsEmpty && !map.HasNamesake(volume, node.NodeId)
            where
                !(
                    copy.IsUnwritten
                    && map.ClaimsOf(task).Any(claim => claim.Name == volume.Name && UnwrittenVolumes.BeginsAnywhere(task, claim))
                )
            where !copy.HasContainers || VolumeMap.Suits(task, map.View.Nodes.Find(node.NodeId))
            select node.NodeId,
        ];

    /// <summary>Gives a record without data its node, if exactly one has any.</summary>
    private static ServiceVolume WithHolder(VolumeMap map, ServiceVolume volume, List<string> holders, NodeCopies[] survey)
    {
        if (holders is [var holder])
        {
            if (Array.Find(survey, node => node.NodeId == holder)?.Live(volume.Name) is not { } copy)
            {
                return volume with { NodeId = holder, IsUnbound = false };
            }

            return new DataReview(map, survey).Identified(volume, holder, copy) with
            {
                Size = Math.Max(0, copy.Size),
                IsUnbound = copy.IsUnbound,
            };
        }

        if (survey.Any(node => node.Live(volume.Name)?.IsUnbound == true))
        {
            return volume with { IsUnbound = true };
        }

        if (holders.Count > 1)
        {
            return volume with { IsUnbound = false, Doubt = VolumeDoubt.Ambiguous };
        }

        // An old copy or a standby that no record explains shows that there was data, for example in a former cluster.
        var hadData =
            !map.Named(volume.Name).Any()
            && survey.Any(node =>
                node.Missing.Contains(volume.Name)
                || node.Whole(volume.Name).Any(copy => copy is { State: CopyState.SetAside, IsEmpty: false, IsUnwritten: false })
            );
        return volume with { IsUnbound = false, Doubt = hadData ? VolumeDoubt.Missing : VolumeDoubt.None };
    }

    /// <summary>Returns whether the last replica of a service runs on an empty copy, while the recorded one has data.</summary>
    private static bool WouldBeEmptied(VolumeMap map, ServiceVolume volume, SwarmTask task, string used, List<NodeCopies> found) =>
        map.View.PhaseOf(volume) == VolumePhase.Ready
        && !map.IsUnwritten(volume)
        && volume.Users.All(user => user.ServiceName == task.ServiceName)
        && found.Exists(node => node.NodeId == used && node.Live(volume.Name) is { IsEmpty: true, IsUnbound: false })
        && found.Exists(node => node.NodeId == volume.NodeId && !node.Live(volume.Name)!.IsEmpty);
}

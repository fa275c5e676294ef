using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>
/// Compares the records of volumes with the nodes, and deletes the copies of abandoned moves and those that have expired.
/// </summary>
internal sealed class CopySweeper(IObjectStore store, VolumeNodes nodes, ConditionBoard conditions, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>The interval while tasks wait for data, which may appear at any moment.</summary>
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(2);

    /// <summary>Measuring takes at most this part of the time, however many files there are.</summary>
    private const int PausePerMeasurement = 100;

    internal async Task RunAsync(CancellationToken leading)
    {
        try
        {
            await SweepAsync(leading);
        }
        finally
        {
            conditions.Replace(DataRisks.DeviceTopic, []);
        }
    }

    private async Task SweepAsync(CancellationToken leading)
    {
        var (measured, pause) = (time.GetTimestamp(), Interval);
        List<string> shown = [];
        while (true)
        {
            using var watch = store.Watch();
            var view = watch.Start;
            if (view.Volumes.Count > 0)
            {
                // Operators choose between copies by their sizes, so those of a new candidate are needed at once.
                var candidates = CandidatesIn(view);
                var (started, measures) = (time.GetTimestamp(), time.GetElapsedTime(measured) >= pause || candidates.Except(shown).Any());
                var survey = await nodes.SurveyAsync(
                    new CopyQuery { Names = [.. view.Volumes.Select(volume => volume.Name)], Measures = measures },
                    leading
                );
                if (measures)
                {
                    (measured, pause) = (started, new[] { Interval, time.GetElapsedTime(started) * PausePerMeasurement }.Max());
                }

                var isRecorded = await CopyRecords.UpdateAsync(store, view, survey, time, leading);
                shown = isRecorded ? candidates : shown;
                conditions.Replace(DataRisks.DeviceTopic, DataRisks.OfDevices(new VolumeMap(view), survey));
                if (await DiscardAsync(survey, leading) || !isRecorded || CandidatesIn(store.View).Except(shown).Any())
                {
                    continue;
                }
            }

            await watch.WaitForAsync(commit => commit.Changes.Any(IsRelevant), PauseAfter(new VolumeMap(store.View)), time, leading);
        }
    }

    private static List<string> CandidatesIn(StoreView view) =>
        [
            .. from volume in view.Volumes
            from other in volume.Others
            where other.HasDiverged || view.PhaseOf(volume) is VolumePhase.InDoubt or VolumePhase.Away
            select other.CopyId,
        ];

    private static TimeSpan PauseAfter(VolumeMap map)
    {
        if (
            map.View.Volumes.Any(volume =>
                map.View.PhaseOf(volume) is VolumePhase.Unverified or VolumePhase.InDoubt && map.UsersOf(volume).Any()
            )
        )
        {
            return SearchInterval;
        }

        return map.View.Volumes.Count > 0 ? Interval : Timeout.InfiniteTimeSpan;
    }

    private static bool IsRelevant(StoreChange change) =>
        (change.Old, change.New) switch
        {
            (null, ServiceVolume) => true,
            (ServiceVolume old, ServiceVolume now) => (old.Move is not null && now.Move is null)
                || now.OutdatedNodeIds.Length < old.OutdatedNodeIds.Length
                || old.PendingCopyId != now.PendingCopyId
                || old.Doubt != now.Doubt
                || old.NodeId != now.NodeId
                || old.Standby?.CopyId != now.Standby?.CopyId,
            (Cluster old, Cluster now) => old.Recoveries != now.Recoveries,
            (_, Service service) => NamedVolume.MayBeIn(service.Spec.Task),
            (Node, null) => true,

            // The node has created a volume, or does not find one.
            (SwarmTask old, SwarmTask { ExclusiveVolumes.IsEmpty: false } now) => (
                old.Status.State < TaskState.Ready && now.Status.State >= TaskState.Ready
            ) || (now.Status.State == TaskState.Preparing && old.Status.Error != now.Status.Error),
            (Node old, Node now) => now.Status.State != old.Status.State && now.Status.State != NodeState.Suspect,
            _ => false,
        };

    /// <summary>Returns whether a copy was deleted.</summary>
    private async Task<bool> DiscardAsync(NodeCopies[] survey, CancellationToken cancellation)
    {
        var hasDeleted = false;
        foreach (var (nodeId, copy) in survey.SelectMany(node => node.Copies.Select(copy => (node.NodeId, copy))))
        {
            // A move is recorded before its copy exists, so a view that is newer than the survey knows all wanted copies.
            if (!IsGarbage(store.View, copy, survey) || !IsGarbage(await store.ReadWhenLedAsync(time, cancellation), copy, survey))
            {
                continue;
            }

            try
            {
                await nodes.ChangeAsync(nodeId, copy, CopyAction.Discard, cancellation);
                hasDeleted = true;
            }
            catch (RpcFault fault)
            {
                var message = $"node {new VolumeMap(store.View).NameOfNode(nodeId)} cannot delete {copy.Path}: {fault.Message}";
                conditions.RaiseIncident(
                    Condition.Warning("volume cleanup", copy.Id, message, "remove the cause; the leader keeps trying")
                );
            }
        }

        return hasDeleted;
    }

    private bool IsGarbage(StoreView view, VolumeCopy copy, NodeCopies[] survey)
    {
        if (copy.State == CopyState.Live || view.Volumes.Any(volume => volume.IsSwitchingTo(copy.Id) || volume.Standby?.CopyId == copy.Id))
        {
            return false;
        }

        // While the current copy is out of reach, an old one may be the last.
        return copy.State == CopyState.Incoming
            || view.Volumes.Any(volume =>
                volume.Others.Any(other =>
                    other.CopyId == copy.Id && !other.HasDiverged && other.SetAsideAt + VolumeStatus.Retention <= store.View.Now
                ) && (view.PhaseOf(volume) == VolumePhase.New || (view.PhaseOf(volume) == VolumePhase.Ready && IsSeen(volume)))
            );

        bool IsSeen(ServiceVolume volume) =>
            survey.Any(node =>
                node.NodeId == volume.NodeId
                && node.Live(volume.Name) is { } live
                && live.Id == volume.Identity?.CopyId
                && !node.Missing.Contains(volume.Name)
            );
    }
}

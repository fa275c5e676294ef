using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Volumes.Moves;

/// <summary>
/// Records the sizes and the other copies of volumes, and deletes the copies of abandoned moves and those that have expired.
/// </summary>
internal sealed class CopySweeper(IObjectStore store, VolumeNodes nodes, ConditionBoard conditions, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>Measuring takes at most this part of the time, however many files there are.</summary>
    private const int PausePerMeasurement = 100;

    internal async Task RunAsync(CancellationToken leading)
    {
        var (measured, pause) = (time.GetTimestamp(), Interval);
        while (true)
        {
            using var watch = store.Watch();
            var view = watch.Start;
            if (view.Volumes.Count > 0)
            {
                var (started, measures) = (time.GetTimestamp(), time.GetElapsedTime(measured) >= pause);
                var survey = await nodes.SurveyAsync(
                    new CopyQuery { Names = [.. view.Volumes.Select(volume => volume.Name)], Measures = measures },
                    leading
                );
                if (measures)
                {
                    (measured, pause) = (started, new[] { Interval, time.GetElapsedTime(started) * PausePerMeasurement }.Max());
                }

                var isRecorded = await CopyRecords.UpdateAsync(store, view, survey, time, leading);
                if (await DiscardAsync(survey, leading) || !isRecorded)
                {
                    continue;
                }
            }

            await watch.WaitForAsync(
                commit => commit.Changes.Any(IsRelevant),
                view.Volumes.Count > 0 ? Interval : Timeout.InfiniteTimeSpan,
                time,
                leading
            );
        }
    }

    private static bool IsRelevant(StoreChange change) =>
        (change.Old, change.New) switch
        {
            (null, ServiceVolume) => true,
            (ServiceVolume old, ServiceVolume now) => (old.Move is not null && now.Move is null)
                || now.OutdatedNodeIds.Length < old.OutdatedNodeIds.Length
                || old.PendingCopyId != now.PendingCopyId,
            (Node old, Node now) => now.Status.State == NodeState.Ready && old.Status.State != NodeState.Ready,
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
                await nodes.ChangeAsync(nodeId, copy.Id, CopyAction.Discard, cancellation);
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
        if (copy.State == CopyState.Live || view.Volumes.Any(volume => volume.PendingCopyId == copy.Id || volume.Move?.CopyId == copy.Id))
        {
            return false;
        }

        // While the current copy is out of reach, an old one may be the last.
        return copy.State == CopyState.Incoming
            || view.Volumes.Any(volume =>
                volume.Others.Any(other =>
                    other.CopyId == copy.Id && !other.HasDiverged && other.SetAsideAt + VolumeStatus.Retention <= time.GetUtcNow()
                ) && (volume.NodeId.Length == 0 || survey.Any(node => node.NodeId == volume.NodeId && node.Live(volume.Name) is not null))
            );
    }
}

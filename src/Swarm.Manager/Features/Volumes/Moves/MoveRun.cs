using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>One move: it copies while the tasks run, has them stopped, copies the rest, and switches in one commit.</summary>
internal sealed class MoveRun(IObjectStore store, VolumeNodes nodes, string moveId, TimeProvider time)
{
    /// <summary>
    /// Passes are repeated while they transfer more than <see cref="SmallPass"/> bytes, but a busy writer could go on for ever.
    /// </summary>
    private const int MaxPasses = 4;
    private const long SmallPass = 64 << 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Time for which a node may be silent while the tasks run, and while they are stopped.</summary>
    private static readonly TimeSpan CopyingPatience = TimeSpan.FromSeconds(30),
        StoppedPatience = TimeSpan.FromSeconds(5);

    /// <summary>Time after which a replacement ends if its request has stopped renewing it.</summary>
    internal static readonly TimeSpan ReplacementLease = TimeSpan.FromSeconds(30);

    internal async Task RunAsync(CancellationToken cancellation)
    {
        if (VolumesOf(store.View) is not [{ Move: { } move }, ..])
        {
            return;
        }

        // A standby on the target becomes the new copy, and stays whole until then.
        var usesStandby =
            move.Cause != VolumeMoveCause.Replacement
            && VolumesOf(store.View)
                .TrueForAll(volume => volume.Standby is { TakenAt: not null, Error: "" } standby && standby.NodeId == move.TargetNodeId);
        try
        {
            if (move.Cause == VolumeMoveCause.Replacement)
            {
                await WaitForReplacementAsync(cancellation);
            }
            else if (!move.IsStopping)
            {
                await ReviewAsync(cancellation);
                await (usesStandby ? RefreshAsync(isFinal: false, cancellation) : CopyWhileRunningAsync(cancellation));
                await WaitForOtherReplicasAsync(cancellation);
                await UpdateAsync(MoveSteps.Stop, cancellation);
            }

            await WaitUntilAsync(view => MoveWaits.HaveTasksStopped(view, VolumesOf(view)), Timeout.InfiniteTimeSpan, cancellation);
            if (move.Cause != VolumeMoveCause.Replacement)
            {
                await CopyRestAsync(usesStandby, cancellation);
            }

            // The loss of a node also ends the wait for its tasks.
            if (NodeHealth.IsLost(store.View.Nodes.Find(move.TargetNodeId)))
            {
                throw new RpcFault(RpcStatus.NotFound, "the node with the new copy is down or was removed");
            }

            await UpdateAsync(volume => MoveSteps.Switch(volume, CopyIdOf(volume, usesStandby)), cancellation);
        }
        catch (RpcFault fault)
        {
            await UpdateAsync(volume => Fail(volume, fault.Message), cancellation);
        }

        ServiceVolume Fail(ServiceVolume volume, string reason) =>
            MoveSteps.Fail(usesStandby ? StandbyRun.Failed(volume, reason) : volume, reason, store.View.Now);
    }

    private static string CopyIdOf(ServiceVolume volume, bool usesStandby) => usesStandby ? volume.Standby!.CopyId : volume.Move!.CopyId;

    /// <summary>Learns the identity of a volume that is so new, or was created again so recently, that no survey has seen it.</summary>
    private async Task ReviewAsync(CancellationToken cancellation)
    {
        foreach (var volume in VolumesOf(store.View).Where(volume => volume.Standby is null))
        {
            var home = await nodes.AskAsync(volume.NodeId, new CopyQuery { Names = [volume.Name] }, cancellation);
            var reviewed = new DataReview(new VolumeMap(store.View), [home]).Of(volume);
            if (reviewed.Identity is { } data && data.CopyId != volume.Identity?.CopyId)
            {
                await store.TryCommitAsync(new StoreTransaction().Update(reviewed), time, cancellation);
            }
        }
    }

    private async Task RefreshAsync(bool isFinal, CancellationToken cancellation)
    {
        var result = await RetryAsync(BeginPassAsync, isFinal, cancellation);
        if (result.Warning.Length > 0)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, result.Warning);
        }

        // A move makes the standby the data, so it is compared while the tasks still run. Each attempt reads the source again, because
        // a source that has restarted does not know whether the volume was used.
        Task<PassProgress> BeginPassAsync() =>
            new StandbyRun(store, nodes, VolumesOf(store.View), time) { Compares = !isFinal }.PassAsync(isFinal, cancellation);
    }

    /// <summary>Changes the volumes that still have this move.</summary>
    private Task UpdateAsync(Func<ServiceVolume, ServiceVolume> change, CancellationToken cancellation) =>
        store.UpdateAllAsync(() => VolumesOf(store.View).Select(change), time, cancellation);

    private List<ServiceVolume> VolumesOf(StoreView view) => [.. view.Volumes.Where(volume => volume.Move?.Id == moveId)];

    private async Task WaitForReplacementAsync(CancellationToken cancellation)
    {
        while (VolumesOf(store.View) is [{ Move.IsStopping: false } seen, ..])
        {
            if (!await WaitUntilAsync(view => view.Volumes.Find(seen.Id)?.Meta != seen.Meta, ReplacementLease, cancellation))
            {
                throw new RpcFault(RpcStatus.Unavailable, "the manager that received the new data has stopped");
            }
        }
    }

    private async Task CopyWhileRunningAsync(CancellationToken cancellation)
    {
        var transferred = long.MaxValue;
        for (var pass = 0; pass < MaxPasses && transferred > SmallPass; pass++)
        {
            transferred = 0;
            foreach (var volume in VolumesOf(store.View))
            {
                transferred += await PassAsync(volume, isFinal: false, cancellation);
            }
        }
    }

    private async Task CopyRestAsync(bool usesStandby, CancellationToken cancellation)
    {
        if (usesStandby)
        {
            await ConfirmAsync(usesStandby, cancellation);
            await RefreshAsync(isFinal: true, cancellation);
        }

        foreach (var volume in usesStandby ? [] : VolumesOf(store.View))
        {
            await PassAsync(volume, isFinal: true, cancellation);
        }

        await ConfirmAsync(usesStandby, cancellation);
    }

    /// <summary>The sources confirm that nothing has used their volumes since the first final offer.</summary>
    private async Task ConfirmAsync(bool usesStandby, CancellationToken cancellation)
    {
        foreach (var volume in VolumesOf(store.View))
        {
            await OfferAsync(
                volume,
                Pulls.OfferOf(volume, volume.Move!.TargetNodeId, CopyIdOf(volume, usesStandby), isFinal: true),
                cancellation
            );
        }
    }

    private Task<OfferedVolume> OfferAsync(ServiceVolume volume, VolumeOffer offer, CancellationToken cancellation)
    {
        // A node that went down may still start a task that it was never told to stop.
        var map = new VolumeMap(store.View);
        if (offer.IsFinal && map.MountersOf(volume.Name, volume.NodeId).FirstOrDefault() is { } task)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, $"node {map.NameOfNode(volume.NodeId)} has not stopped task {task.Name}");
        }

        return nodes.Of(volume.NodeId).OfferAsync(offer, cancellation);
    }

    /// <summary>Brings the copy of a volume up to date. Returns the bytes that this took.</summary>
    private async Task<long> PassAsync(ServiceVolume volume, bool isFinal, CancellationToken cancellation)
    {
        var progress = new PassProgress();
        while (!progress.IsDone)
        {
            progress = await RetryAsync(() => AdvanceAsync(volume, progress.Copied, isFinal, cancellation), isFinal, cancellation);
        }

        return progress.Transferred;
    }

    /// <summary>Pulls until the pass is done, or has copied more than it had.</summary>
    private async Task<PassProgress> AdvanceAsync(ServiceVolume volume, long copied, bool isFinal, CancellationToken cancellation)
    {
        while (true)
        {
            var (size, progress) = await PullAsync(volume, isFinal, cancellation);
            if (!isFinal)
            {
                await UpdateAsync(one => one.Id == volume.Id ? WithProgress(one, size, progress) : one, cancellation);
            }

            if (progress.IsDone || progress.Copied > copied)
            {
                return progress;
            }
        }
    }

    /// <summary>Repeats a step if a node is silent, or if a late request for the standby's previous pass has interrupted it.</summary>
    private Task<PassProgress> RetryAsync(Func<Task<PassProgress>> step, bool isFinal, CancellationToken cancellation)
    {
        var patience = isFinal ? StoppedPatience : CopyingPatience;
        var retry = new Retry(time, RetryDelay, e => e is RpcFault { Status: RpcStatus.Unavailable }) { Limit = patience };
        return retry.RunAsync(step, cancellation);
    }

    private static ServiceVolume WithProgress(ServiceVolume volume, long size, PassProgress progress) =>
        volume with
        {
            Size = size,
            Move = volume.Move! with { Copied = Math.Max(volume.Move.Copied, progress.IsDone ? size : progress.Copied) },
        };

    /// <summary>The offer is repeated with each pull, because it expires and does not survive a restart of the source.</summary>
    private async Task<(long Size, PassProgress Progress)> PullAsync(ServiceVolume volume, bool isFinal, CancellationToken cancellation)
    {
        var (map, move) = (new VolumeMap(store.View), volume.Move!);
        var offer = Pulls.OfferOf(volume, move.TargetNodeId, move.CopyId, isFinal);
        var offered = await OfferAsync(volume, offer, cancellation);
        if (!offered.Exists)
        {
            if (isFinal)
            {
                await nodes.Of(move.TargetNodeId).ImportAsync(ImportOf(map, volume), Stream.Null, cancellation);
            }

            return (0, new PassProgress { IsDone = true });
        }

        var pull = Pulls.Of(map, volume, offer, offered, nodes.AddressOf(volume.NodeId));
        return (offered.Size, await nodes.Of(move.TargetNodeId).PullAsync(pull, cancellation));
    }

    /// <summary>Describes a new copy with the labels that a task would give the volume.</summary>
    internal static VolumeImport ImportOf(VolumeMap map, ServiceVolume volume)
    {
        var claim = map.UsersOf(volume).SelectMany(map.ClaimsOf).FirstOrDefault(one => one.Name == volume.Name);
        return new VolumeImport
        {
            Name = volume.Name,
            CopyId = volume.Move!.CopyId,
            Labels = (claim?.Mount ?? new Mount()).VolumeLabels,
        };
    }

    /// <summary>A replica that has just started may crash before it is proven, so the wait for it can begin again.</summary>
    private async Task WaitForOtherReplicasAsync(CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        for (var left = MoveWaits.ReplicaPatience; left > TimeSpan.Zero; left = MoveWaits.ReplicaPatience - time.GetElapsedTime(start))
        {
            await WaitUntilAsync(view => MoveWaits.AreOtherReplicasUp(view, VolumesOf(view)), left, cancellation);
            var toProof = MoveWaits.TimeToProof(store.View, VolumesOf(store.View));
            if (toProof <= TimeSpan.Zero)
            {
                return;
            }

            // Timers count whole milliseconds, and would not wait at all for the last part of one.
            await Task.Delay(toProof + TimeSpan.FromMilliseconds(1), time, cancellation);
        }
    }

    private Task<bool> WaitUntilAsync(Func<StoreView, bool> holds, TimeSpan limit, CancellationToken cancellation) =>
        store.WaitUntilAsync(holds, limit, time, cancellation);
}

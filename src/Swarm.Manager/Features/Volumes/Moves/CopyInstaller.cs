using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>
/// Makes the nodes follow a switch, whenever they are in reach: the new one installs its copy, and the old sets its aside.
/// </summary>
internal sealed class CopyInstaller(IObjectStore store, VolumeNodes nodes, ConditionBoard conditions, TimeProvider time)
{
    private const string Topic = "volume switch";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    internal async Task RunAsync(CancellationToken leading)
    {
        try
        {
            while (true)
            {
                using var watch = store.Watch();
                var unsettled = watch.Start.Volumes.Where(volume => IsUnsettled(watch.Start, volume)).ToList();
                var problems = await Task.WhenAll(unsettled.Select(volume => SettleAsync(volume, leading)));
                conditions.Replace(Topic, problems.OfType<Condition>());
                await watch.WaitForAsync(
                    commit => commit.Changes.Any(change => change.New is ServiceVolume volume && IsUnsettled(commit.View, volume)),
                    unsettled.Count > 0 ? RetryDelay : Timeout.InfiniteTimeSpan,
                    time,
                    leading
                );
            }
        }
        finally
        {
            conditions.Replace(Topic, []);
        }
    }

    /// <summary>Returns the nodes that must follow the switch next, and are in reach or were removed.</summary>
    internal static IEnumerable<string> DueNodesOf(StoreView view, ServiceVolume volume)
    {
        IEnumerable<string> due = volume.PendingCopyId.Length > 0 ? [volume.NodeId] : volume.OutdatedNodeIds;
        return due.Where(id => view.Nodes.Find(id)?.Status.State is null or NodeState.Ready);
    }

    internal static bool IsUnsettled(StoreView view, ServiceVolume volume) =>
        (volume.PendingCopyId.Length > 0 || !volume.OutdatedNodeIds.IsEmpty)
        && view.PhaseOf(volume) is not (VolumePhase.Unverified or VolumePhase.InDoubt);

    private async Task<Condition?> SettleAsync(ServiceVolume volume, CancellationToken cancellation)
    {
        var isPending = volume.PendingCopyId.Length > 0;
        foreach (var nodeId in DueNodesOf(store.View, volume))
        {
            try
            {
                if (isPending)
                {
                    await InstallAsync(volume, cancellation);
                }
                else
                {
                    await SetAsideAsync(volume, nodeId, cancellation);
                }
            }
            catch (RpcFault fault)
            {
                var step = isPending ? "use the new copy" : "set aside its old copy";
                var message = $"node {new VolumeMap(store.View).NameOfNode(nodeId)} cannot {step} of volume {volume.Name}: {fault.Message}";
                return Condition.Failure(Topic, volume.Name, message, "remove the cause; the leader keeps trying");
            }
        }

        return null;
    }

    private async Task InstallAsync(ServiceVolume volume, CancellationToken cancellation)
    {
        // A former leader must not install a copy that has been set aside since.
        if ((await store.ReadWhenLedAsync(time, cancellation)).Volumes.Find(volume.Id)?.PendingCopyId != volume.PendingCopyId)
        {
            return;
        }

        var change = new CopyChange
        {
            CopyId = volume.PendingCopyId,
            Action = CopyAction.Install,
            Data = volume.Identity,
        };
        var next = volume with { PendingCopyId = "" };
        try
        {
            await nodes.Of(volume.NodeId).ChangeAsync(change, cancellation);
        }
        catch (RpcFault fault) when (fault.Status == RpcStatus.LaterGeneration && volume.Identity is { } identity)
        {
            // Recovered managers may not know the copy's generation. This commit succeeds only if the switch is still wanted.
            next = volume with { Data = identity with { Generation = identity.Generation + 1 } };
        }

        await store.TryCommitAsync(new StoreTransaction().Update(next), time, cancellation);
    }

    private async Task SetAsideAsync(ServiceVolume volume, string nodeId, CancellationToken cancellation)
    {
        if (store.View.Nodes.Find(nodeId) is not null)
        {
            // The copy is named first and the decision confirmed afterwards, so that a copy which arrives later is not hit.
            var listed = await nodes.Of(nodeId).ListAsync(new CopyQuery { Names = [volume.Name] }, cancellation);
            var map = new VolumeMap(await store.ReadWhenLedAsync(time, cancellation));
            if (map.View.Volumes.Find(volume.Id)?.Meta.Version != volume.Meta.Version || map.MountersOf(volume.Name, nodeId).Any())
            {
                return;
            }

            var isAdopted = map.Named(volume.Name).Any(other => other.NodeId == nodeId);
            foreach (var copy in listed.Copies.Where(copy => copy.State == CopyState.Live && !isAdopted))
            {
                await nodes.ChangeAsync(nodeId, copy, CopyAction.SetAside, cancellation);
            }
        }

        var settled = volume with { OutdatedNodeIds = volume.OutdatedNodeIds.Remove(nodeId) };
        await store.TryCommitAsync(new StoreTransaction().Update(settled), time, cancellation);
    }
}

using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

/// <summary>Deletes a volume on the nodes that have it. It refuses before it begins if some of the data would have to stay.</summary>
public sealed class VolumeRemoval(IObjectStore store, VolumeControl volumes, TimeProvider time)
{
    /// <summary>How long the tasks of a removed service may take to stop.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromMinutes(1);

    /// <summary>Returns a warning for each node that may still have such a volume.</summary>
    /// <param name="reference">NAME, or NAME@NODE for the copies on one node.</param>
    /// <param name="force">Whether a service may still need it.</param>
    /// <param name="isForAll">Whether the name also stands for several volumes with different data.</param>
    /// <exception cref="ControlException">404: no node is known to have it. 409: it is needed, in use or out of reach.</exception>
    public async Task<List<string>> RemoveAsync(string reference, bool force, bool isForAll, CancellationToken cancellation)
    {
        var (view, parts) = (await store.ReadAsync(cancellation), reference.Split('@', 2));
        var (name, only) = (parts[0], parts is [_, var host] ? VolumeControl.NodeOf(view, host).Id : null);
        await store.WaitUntilAsync(now => MountersOf(now, name).All(VolumeMap.IsActive), StopPatience, time, cancellation);
        var survey = await volumes.Nodes.SurveyAsync(new CopyQuery { Names = [name] }, cancellation);
        var data = new DataInventory(await store.ReadAsync(cancellation));
        var holders = Array.FindAll(survey, node => Has(data, node, name));
        var chosen = Array.FindAll(holders, node => node.NodeId == (only ?? node.NodeId));
        if (chosen.Length == 0 && (only is not null || !data.Map.Named(name).Any()))
        {
            throw ControlException.NotFound($"get {reference}: no such volume");
        }

        if ((ObstacleOf(data, name, chosen, isForAll) ?? (force ? null : NeedOf(data, name, chosen))) is { } obstacle)
        {
            throw new ControlException(409, $"remove {reference}: {obstacle}");
        }

        // The current copy goes last, so that a failure leaves the data.
        var copies = chosen.SelectMany(node => node.Whole(name), (node, copy) => (node.NodeId, Copy: copy));
        foreach (var (nodeId, copy) in copies.OrderBy(one => one.Copy.State == CopyState.Live))
        {
            await DeleteAsync(data.Map, nodeId, copy, cancellation);
        }

        await store.CommitAsync(now => (Forget(new VolumeMap(now), only is null ? name : ""), true), nameTaken: null, cancellation);
        await volumes.ListAsync(measures: false, cancellation);
        return [.. holders.Except(chosen).Select(node => $"node {data.Map.NameOfNode(node.NodeId)} still has a copy of volume {name}")];
    }

    private static IEnumerable<SwarmTask> MountersOf(StoreView view, string name) =>
        view.Nodes.Where(node => !NodeHealth.IsLost(node)).SelectMany(node => new VolumeMap(view).MountersOf(name, node.Id));

    /// <summary>For a node that does not answer, the records must tell.</summary>
    private static bool Has(DataInventory data, NodeCopies node, string name)
    {
        if (node.Error is null)
        {
            return node.Whole(name).Any() || node.Missing.Contains(name);
        }

        var recorded = data
            .Map.Named(name)
            .SelectMany(volume =>
                volume.Others.Select(other => other.NodeId).Concat([volume.NodeId, volume.Standby?.NodeId, .. volume.OutdatedNodeIds])
            );
        return recorded.Contains(node.NodeId) || data.View.Nodes.Find(node.NodeId)?.LocalVolumes.Any(volume => volume.Name == name) == true;
    }

    private static string? ObstacleOf(DataInventory data, string name, NodeCopies[] chosen, bool isForAll)
    {
        var map = data.Map;
        if (Array.Find(chosen, node => node.Error is not null) is { } silent)
        {
            var node = map.NameOfNode(silent.NodeId);
            return $"node {node} has a copy, but does not answer ({silent.Error}): "
                + $"bring it back, or give it up with `swarm node rm --force {node}`";
        }

        if (Array.Find(chosen, node => node.Missing.Contains(name)) is { } lacking)
        {
            return $"its data is missing on node {map.NameOfNode(lacking.NodeId)}: "
                + "mount the disk that has it, or remove the volume on that node";
        }

        if (Array.FindAll(chosen, node => node.Live(name) is not null) is { Length: > 1 } several && !isForAll)
        {
            var references = several.Select(node => $"{name}@{map.NameOfNode(node.NodeId)}");
            return $"several nodes have such a volume: write {string.Join(" or ", references)}";
        }

        if (
            chosen.Where(node => node.Live(name) is not null).SelectMany(node => map.MountersOf(name, node.NodeId)).FirstOrDefault() is
            { } task
        )
        {
            return $"volume is in use by task {task.Name}";
        }

        return map.Named(name).Any(volume => volume.IsSwitching()) ? "it is moving to another node: try again when that is done" : null;
    }

    private static string? NeedOf(DataInventory data, string name, NodeCopies[] chosen)
    {
        var isUnwritten =
            data.Map.Named(name).Any(data.Map.IsUnwritten) && chosen.All(node => node.Whole(name).All(copy => copy.IsUnwritten));
        if (data.VolumeNeeds[name].FirstOrDefault() is not { } need || isUnwritten)
        {
            return null;
        }

        return $"the volume has data of service {need.User.Service}: remove the service first, or use --force";
    }

    /// <summary>A record that a service still uses is corrected by the next survey instead.</summary>
    private static StoreTransaction Forget(VolumeMap map, string name) =>
        map.Named(name)
            .Where(volume => !volume.IsSwitching() && !map.UsersOf(volume).Any())
            .Aggregate(new StoreTransaction(), (transaction, volume) => transaction.Delete(volume));

    private async Task DeleteAsync(VolumeMap map, string nodeId, VolumeCopy copy, CancellationToken cancellation)
    {
        try
        {
            await volumes.Nodes.ChangeAsync(
                nodeId,
                copy,
                copy.State == CopyState.Live ? CopyAction.Remove : CopyAction.Discard,
                cancellation
            );
        }
        catch (RpcFault fault)
        {
            throw new ControlException(409, $"node {map.NameOfNode(nodeId)}: {fault.Message}", fault);
        }
    }
}

using Swarm.Manager.Control.Requests;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Describes the archive that replaces the data of a volume.</summary>
/// <param name="DataId">The identity of the data in a backup, or empty for new data.</param>
/// <param name="Joins">A volume whose replacement is held, and switches together with this one. Otherwise empty.</param>
/// <param name="IsHeld">Whether the switch waits for another replacement to join.</param>
/// <param name="PreferredHost">Gets the data if it can, and no node is named. Other services there may share the volume.</param>
public sealed record Replacement(string DataId = "", string Joins = "", bool IsHeld = false, string PreferredHost = "");

/// <summary>The requests with which an operator chooses other data for a volume. The former data is always kept.</summary>
public sealed partial class VolumeControl
{
    /// <summary>Gives a volume the content of an archive on a node, and has its former data set aside.</summary>
    /// <param name="node">Empty to let the manager choose.</param>
    /// <param name="archive">A tar archive, or <c>null</c> for an empty volume, which is refused while the data is in reach.</param>
    public async Task<(string VolumeId, string NodeId)> ReplaceAsync(
        string volume,
        string node,
        Stream? archive,
        Replacement how,
        CancellationToken cancellation
    )
    {
        ServiceVolume begun = new();
        await CommitAsync(view => [begun = BeginImport(new VolumeMap(view), volume, node, isEmpty: archive is null, how)], cancellation);
        await ImportAsync(begun, MoveRun.ImportOf(new VolumeMap(store.View), begun), archive ?? Stream.Null, how.IsHeld, cancellation);
        return (begun.Id, begun.Move!.TargetNodeId);
    }

    /// <summary>Sends the new copy to the target of a replacement that has begun, and then has the volume's tasks stopped.</summary>
    private async Task ImportAsync(ServiceVolume begun, VolumeImport import, Stream content, bool isHeld, CancellationToken cancellation)
    {
        var move = begun.Move!;
        try
        {
            var importing = AskAsync(move.TargetNodeId, target => target.ImportAsync(import, content, cancellation));
            while (await Task.WhenAny(importing, Task.Delay(MoveRun.ReplacementLease / 6, time, CancellationToken.None)) != importing)
            {
                // A renewal that fails is made up for by the next.
                if (Moving(store.View) is [var first, ..])
                {
                    await store.CommitAsync(new StoreTransaction().Update(first), CancellationToken.None);
                }
            }

            await importing;
            foreach (var member in import.IsTree ? Moving(store.View) : [])
            {
                await EnsureUnwrittenAsync(member, cancellation);
            }
        }
        catch (Exception e) when (e is ControlException or IOException or OperationCanceledException)
        {
            await CommitAsync(view => Moving(view).Select(one => one with { Move = null }), CancellationToken.None);
            throw;
        }

        await CommitAsync(Complete, cancellation);

        List<ServiceVolume> Moving(StoreView view) => [.. view.Volumes.Where(one => one.Move?.Id == move.Id)];

        List<ServiceVolume> Complete(StoreView view)
        {
            var members = Moving(view);
            if (!members.Exists(one => one.Id == begun.Id))
            {
                throw Interrupted(begun);
            }

            return isHeld ? members : members.ConvertAll(MoveSteps.Stop);
        }
    }

    /// <summary>Makes the copy that a node has the current one.</summary>
    /// <param name="copyId">The start of the copy's id. Without it, a live copy comes first, and then the latest generation.</param>
    public async Task<(string VolumeId, string NodeId)> AdoptAsync(
        string volume,
        string node,
        string copyId,
        CancellationToken cancellation
    )
    {
        var found = Find(new VolumeMap(await store.ReadAsync(cancellation)), volume);
        var (map, nodeId, copies) = await OthersAsync(found.Name, node, copyId, cancellation);
        var best = copies.GroupBy(copy => (!copy.IsEmpty, copy.State == CopyState.Live, copy.Generation)).MaxBy(equals => equals.Key);
        if (best?.ToList() is not [var chosen])
        {
            throw Conflict($"choose one of the copies on node {node} with --copy: {string.Join(", ", copies.Select(copy => copy.Id))}");
        }

        if (chosen.Id == found.Standby?.CopyId && copyId.Length == 0)
        {
            throw Conflict($"the copy on node {node} is the standby: use `swarm volume recover {found.Name} --standby`");
        }

        EnsureNoMixture(map, found, nodeId);
        await CommitAsync(view => [Adopt(new VolumeMap(view), found.Id, nodeId, chosen.Id, chosen.DataId)], cancellation);
        return (found.Id, nodeId);
    }

    /// <summary>Makes the standby of a volume its current copy, together with those of the other volumes of its tasks.</summary>
    public Task<(string VolumeId, string NodeId)> PromoteAsync(string volume, CancellationToken cancellation) =>
        PromoteAsync(volume, lossOf: (_, _) => null, cancellation);

    /// <param name="lossOf">Returns what an automatic switch gives up of a volume. It may refuse the commit.</param>
    internal async Task<(string VolumeId, string NodeId)> PromoteAsync(
        string volume,
        Func<VolumeMap, ServiceVolume, VolumeLoss?> lossOf,
        CancellationToken cancellation
    )
    {
        var map = new VolumeMap(await store.ReadAsync(cancellation));
        var found = Find(map, volume);

        // A source that fails its passes may have a dead disk that nothing else has noticed.
        if (found.Standby is { Error: "" })
        {
            EnsureLost(map, found);
        }

        var nodeId = found.Standby?.NodeId
            ?? throw Conflict($"volume {found.Name} has no standby: `swarm volume ls --cluster` shows its copies");
        var members = VolumeGroup.Of(map, found).Volumes.Where(member => member.HasData()).ToList();
        var listed = await _nodes.AskAsync(
            nodeId,
            new CopyQuery { Names = [.. members.Select(member => member.Name)], Verifies = true },
            cancellation
        );
        if (listed.Error is not null)
        {
            throw new ControlException(503, $"node {map.NameOfNode(nodeId)} has the standby, but does not answer: {listed.Error}");
        }

        var copies = members.ConvertAll(member =>
            listed.Whole(member.Name).FirstOrDefault(copy => member.Standby is { TakenAt: not null } standby && copy.Id == standby.CopyId)
            ?? throw Conflict($"volume {member.Name} has no whole standby on node {map.NameOfNode(nodeId)}")
        );
        if (copies.Find(copy => copy.Damage.Length > 0) is { } damaged)
        {
            throw Conflict(
                $"the standby of volume {damaged.Name} has changed since its last refresh ({VolumeTexts.Printable(damaged.Damage)}). "
                    + $"To use it as it is: `swarm volume recover {damaged.Name} --existing "
                    + $"--node {map.NameOfNode(nodeId)} --copy {damaged.Id}`"
            );
        }

        await CommitAsync(
            view =>
            {
                var now = new VolumeMap(view);
                var begun = members.Zip(copies, (member, copy) => Adopt(now, member.Id, nodeId, copy.Id, copy.DataId)).ToList();
                return begun.Select(member =>
                    member with
                    {
                        Move = member.Move! with { Id = begun[0].Move!.Id, Loss = lossOf(now, Find(now, member.Id)) },
                    }
                );
            },
            cancellation
        );
        return (found.Id, nodeId);
    }

    /// <summary>A copy that exists is taken where it is, and moves on if its tasks cannot run there.</summary>
    private static ServiceVolume Adopt(VolumeMap map, string reference, string nodeId, string copyId, string dataId)
    {
        var volume = Replaceable(map, reference);
        if (map.HasNamesake(volume, nodeId))
        {
            throw Conflict($"other services have a volume called {volume.Name} on node {map.NameOfNode(nodeId)}");
        }

        var move = MoveSteps.New(volume, nodeId, VolumeMoveCause.Replacement);
        return MoveSteps.WithMove(volume with { Failure = null }, move with { CopyId = copyId, DataId = dataId, IsStopping = true });
    }

    private ServiceVolume BeginImport(VolumeMap map, string reference, string node, bool isEmpty, Replacement how)
    {
        var joined = how.Joins.Length > 0 ? Find(map, how.Joins).Move : null;
        var volume = Replaceable(map, reference, joined?.Id);
        if (isEmpty)
        {
            EnsureLost(map, volume);
        }

        if (how.Joins.Length > 0 && joined is not { Cause: VolumeMoveCause.Replacement, IsStopping: false })
        {
            throw Interrupted(volume);
        }

        var (group, wanted) = (VolumeGroup.Of(map, volume), joined?.TargetNodeId ?? node);
        var target = wanted.Length > 0 ? NodeOf(map.View, wanted) : new MovePlan(map, map.View.Now).TargetOf(group, how.PreferredHost);
        if (target is null)
        {
            throw Conflict($"no node can take the tasks of volume {volume.Name}: check their constraints, or name a node to learn why");
        }

        EnsureSuits(map, group, target.Id, map.View.Now);
        var move = MoveSteps.New(volume, target.Id, VolumeMoveCause.Replacement);
        return MoveSteps.WithMove(volume with { Failure = null }, move with { Id = joined?.Id ?? move.Id, DataId = how.DataId });
    }

    /// <param name="joinedId">The replacement that this one continues.</param>
    private static ServiceVolume Replaceable(VolumeMap map, string reference, string? joinedId = null)
    {
        var volume = Find(map, reference);

        // Taking one volume from a replacement would let the others switch without it.
        var rival = VolumeGroup
            .Of(map, volume)
            .Volumes.FirstOrDefault(member =>
                member.Move is { Cause: VolumeMoveCause.Replacement, IsStopping: false } move && move.Id != joinedId
            );
        if (rival is not null)
        {
            throw Conflict($"volume {rival.Name} is receiving other data: try again when that is done");
        }

        return map.View.PhaseOf(volume) switch
        {
            VolumePhase.Stopping => throw Switching(volume),
            VolumePhase.Unverified => throw Conflict($"the leader is still looking for the copies of volume {volume.Name}: try again"),
            _ => volume,
        };
    }

    /// <summary>A task must not start between the switches of two volumes whose old copies belong together.</summary>
    private static void EnsureNoMixture(VolumeMap map, ServiceVolume volume, string nodeId)
    {
        var group = VolumeGroup.Of(map, volume);
        var sibling = group.Volumes.Skip(1).FirstOrDefault(one => !map.IsUnwritten(one) && one.Others.Any(other => other.NodeId == nodeId));
        var user = group.Users.FirstOrDefault(one => map.View.TasksOfService(one.ServiceId).Any(VolumeMap.IsActive));
        if (sibling is not null && user is not null && group.Volumes.All(one => map.View.PhaseOf(one) == VolumePhase.Ready))
        {
            throw Conflict(
                $"service {user.ServiceName} would start on the old {volume.Name} with the present {sibling.Name}, "
                    + "of which that node has a copy too: scale it to 0, recover each volume that you want, and scale it up"
            );
        }
    }

    private static void EnsureLost(VolumeMap map, ServiceVolume volume)
    {
        if (VolumeTexts.TroubleOf(map, volume) is null && !NodeHealth.IsSick(map.View.Nodes.Find(volume.NodeId)))
        {
            throw Conflict($"the data of volume {volume.Name} is not lost: node {map.NameOfNode(volume.NodeId)} has it, and is not down");
        }
    }

    private static ControlException Interrupted(ServiceVolume volume) =>
        Conflict($"the replacement of volume {volume.Name} was interrupted: try again");
}

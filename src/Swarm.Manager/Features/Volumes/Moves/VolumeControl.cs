using Swarm.Manager.Requests;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Volumes.Moves;

/// <summary>Implements users' requests about the volumes of services. All throw <see cref="ControlException"/>.</summary>
/// <remarks>A volume is named by its name, or by NAME@NODE if services have separate volumes with that name.</remarks>
public sealed class VolumeControl(IObjectStore store, VolumeDialer? dial, TimeProvider time)
{
    private readonly VolumeNodes _nodes = new(store, dial);

    public Task SetPolicyAsync(bool waits, CancellationToken cancellation) =>
        CommitAsync(view => [(view.Cluster ?? throw new NoLeaderException()) with { WaitsForVolumes = waits }], cancellation);

    /// <summary>Asks all nodes for their named volumes. The second list has a sentence for each node that did not answer.</summary>
    public async Task<(IReadOnlyList<VolumeStatus> Volumes, IReadOnlyList<string> Missing)> ListAsync(
        bool measures,
        CancellationToken cancellation
    )
    {
        var before = await store.ReadAsync(cancellation);
        var survey = await _nodes.SurveyAsync(new CopyQuery { Measures = measures }, cancellation);
        await CopyRecords.UpdateAsync(store, before, survey, time, cancellation);
        var map = new VolumeMap(store.View);
        var missing = survey
            .Where(node => node.Error is not null)
            .Select(node => $"node {map.NameOfNode(node.NodeId)} did not list its volumes: {node.Error}");
        return (VolumeStatus.Of(map, survey), [.. missing]);
    }

    public async Task<VolumeStatus> InspectAsync(string volume, CancellationToken cancellation)
    {
        var map = new VolumeMap(await store.ReadAsync(cancellation));
        return VolumeStatus.Of(map, Find(map, volume));
    }

    /// <summary>
    /// Begins to move a volume, with all that must be on its node. It replaces a move to another node. Returns the ids of both.
    /// </summary>
    public async Task<(string VolumeId, string NodeId)> MoveAsync(string volume, string node, CancellationToken cancellation)
    {
        var ids = ("", "");
        await CommitAsync(
            view =>
            {
                var map = new VolumeMap(view);
                var (found, target) = (Find(map, volume), view.Node(node));
                ids = (found.Id, target.Id);
                return Move(map, found, target.Id, time.GetUtcNow());
            },
            cancellation
        );
        return ids;
    }

    /// <summary>Returns the records that begin a requested move.</summary>
    internal static List<ServiceVolume> Move(VolumeMap map, ServiceVolume volume, string targetId, DateTimeOffset now)
    {
        var group = VolumeGroup.Of(map, volume);
        if (volume.Move is { Cause: not VolumeMoveCause.Replacement } move && move.TargetNodeId == targetId)
        {
            return [];
        }

        foreach (var member in group.Volumes.Where(member => member.NodeId.Length > 0))
        {
            if (VolumeTexts.AbsenceOf(map.View.Nodes.Find(member.NodeId)) is { } absence)
            {
                throw Conflict(
                    $"volume {member.Name} cannot be read, because node {map.NameOfNode(member.NodeId)} {absence}: "
                        + VolumeTexts.Recovery(map, member)
                );
            }

            if (member.PendingCopyId.Length > 0 || member.Move?.Cause == VolumeMoveCause.Replacement)
            {
                throw Switching(member);
            }
        }

        var leaving = MoveSteps.Begin(group, targetId, VolumeMoveCause.Request);
        if (leaving.Count > 0)
        {
            EnsureSuits(map, group, targetId, now);
        }

        var staying = group.Volumes.Where(member => member.NodeId == targetId).Select(member => member with { Move = null });
        return [.. leaving.Concat(staying).Select(member => member with { Failure = null })];
    }

    /// <summary>Gives a volume the content of an archive on a node, and has its former data set aside.</summary>
    /// <param name="node">Empty to let the manager choose.</param>
    /// <param name="archive">A tar archive, or <c>null</c> for an empty volume, which is refused while the data is in reach.</param>
    public async Task<(string VolumeId, string NodeId)> ReplaceAsync(
        string volume,
        string node,
        Stream? archive,
        CancellationToken cancellation
    )
    {
        var begun = await BeginReplacementAsync(volume, node, copyId: null, mustBeAway: archive is null, cancellation);
        var (move, import) = (begun.Move!, MoveRun.ImportOf(new VolumeMap(store.View), begun));
        try
        {
            var importing = AskAsync(move.TargetNodeId, target => target.ImportAsync(import, archive ?? Stream.Null, cancellation));
            while (await Task.WhenAny(importing, Task.Delay(MoveRun.ReplacementLease / 6, time, CancellationToken.None)) != importing)
            {
                // A renewal that fails is made up for by the next.
                if (store.View.Volumes.Find(begun.Id) is { } current && current.Move?.Id == move.Id)
                {
                    await store.CommitAsync(new StoreTransaction().Update(current), CancellationToken.None);
                }
            }

            await importing;
        }
        catch (Exception e) when (e is ControlException or IOException or OperationCanceledException)
        {
            await CommitAsync(view => Moving(view).Select(one => one with { Move = null }), CancellationToken.None);
            throw;
        }

        await CommitAsync(
            view =>
                [
                    MoveSteps.Stop(
                        Moving(view).FirstOrDefault()
                            ?? throw Conflict($"the replacement of volume {begun.Name} was interrupted: try again")
                    ),
                ],
            cancellation
        );
        return (begun.Id, move.TargetNodeId);

        IEnumerable<ServiceVolume> Moving(StoreView view) => view.Volumes.Where(one => one.Move?.Id == move.Id);
    }

    /// <summary>Makes a copy that a node has the current one: its diverged copy, or else the newest that it has set aside.</summary>
    public async Task<(string VolumeId, string NodeId)> AdoptAsync(string volume, string node, CancellationToken cancellation)
    {
        var map = new VolumeMap(await store.ReadAsync(cancellation));
        var (found, nodeId) = (Find(map, volume), map.View.Node(node).Id);
        var others = await OthersAsync(found.Name, nodeId, cancellation);
        var copy = others.MaxBy(one => (!one.IsEmpty, one.State == CopyState.Live, one.ModifiedAt))!;
        await BeginReplacementAsync(found.Id, nodeId, copy.Id, mustBeAway: false, cancellation);
        return (found.Id, nodeId);
    }

    /// <summary>Deletes the copies of a volume on a node, except for a current one.</summary>
    public async Task DiscardAsync(string name, string node, CancellationToken cancellation)
    {
        var map = new VolumeMap(await store.ReadAsync(cancellation));
        var nodeId = map.View.Node(node).Id;
        foreach (var copy in await OthersAsync(name, nodeId, cancellation))
        {
            await AskAsync(nodeId, one => one.ChangeAsync(new CopyChange { CopyId = copy.Id, Action = CopyAction.SetAside }, cancellation));
            await AskAsync(nodeId, one => one.ChangeAsync(new CopyChange { CopyId = copy.Id, Action = CopyAction.Discard }, cancellation));
        }

        await ListAsync(measures: false, cancellation);
    }

    /// <summary>Writes the volume of a node as a tar archive.</summary>
    public Task ExportAsync(string name, string node, bool pause, Stream archive, CancellationToken cancellation) =>
        AskAsync(store.View.Node(node).Id, one => one.ExportAsync(new VolumeExport { Name = name, Pause = pause }, archive, cancellation));

    private static ServiceVolume Find(VolumeMap map, string reference)
    {
        if (map.View.Volumes.Find(reference) is { } byId)
        {
            return byId;
        }

        var parts = reference.Split('@', 2);
        var found = map.Named(parts[0]).Where(volume => !volume.IsUnbound && volume.NodeId.Length > 0).ToList();
        return found.FindAll(volume => parts.Length == 1 || parts[1] == volume.NodeId || parts[1] == map.NameOfNode(volume.NodeId)) switch
        {
            [var volume] => volume,
            [] => throw ControlException.NotFound($"no task has a volume {reference} to itself: see `swarm volume ls --cluster`"),
            _ => throw Conflict(
                "services have separate volumes with this name: write "
                    + string.Join(" or ", found.Select(one => $"{one.Name}@{map.NameOfNode(one.NodeId)}"))
            ),
        };
    }

    private static ControlException Switching(ServiceVolume volume) =>
        Conflict($"volume {volume.Name} is switching to another copy: try again when that is done");

    private static ControlException Conflict(string message) => new(409, message);

    private static void EnsureSuits(VolumeMap map, VolumeGroup group, string nodeId, DateTimeOffset now)
    {
        if (new MovePlan(map, now).RefusalOf(group, nodeId) is { } refusal)
        {
            throw Conflict($"node {map.NameOfNode(nodeId)} cannot take volume {group.Volumes[0].Name}: {refusal}");
        }
    }

    /// <param name="copyId">A whole copy on the node, or <c>null</c> if one is about to be made.</param>
    private async Task<ServiceVolume> BeginReplacementAsync(
        string reference,
        string node,
        string? copyId,
        bool mustBeAway,
        CancellationToken cancellation
    )
    {
        ServiceVolume begun = new();
        await CommitAsync(
            view =>
            {
                var map = new VolumeMap(view);
                var volume = Find(map, reference);
                if (volume.Move is { IsStopping: true })
                {
                    throw Switching(volume);
                }

                if (mustBeAway && VolumeTexts.AbsenceOf(view.Nodes.Find(volume.NodeId)) is null)
                {
                    throw Conflict(
                        $"the data of volume {volume.Name} is not lost: node {map.NameOfNode(volume.NodeId)} has it, and is not down"
                    );
                }

                var group = VolumeGroup.Of(map, volume);
                var target = node.Length > 0 ? view.Node(node) : new MovePlan(map, time.GetUtcNow()).TargetOf(group);
                if (target is null)
                {
                    throw Conflict(
                        $"no node can take the tasks of volume {volume.Name}: check their constraints, or name a node to learn why"
                    );
                }

                // A copy that exists is taken where it is, and moves on if its tasks cannot run there.
                if (copyId is null)
                {
                    EnsureSuits(map, group, target.Id, time.GetUtcNow());
                }
                else if (map.HasNamesake(volume, target.Id))
                {
                    throw Conflict($"other services have a volume called {volume.Name} on node {node}");
                }

                var move = MoveSteps.New(volume, target.Id, VolumeMoveCause.Replacement);
                begun = volume with
                {
                    Move = move with { CopyId = copyId ?? move.CopyId, IsStopping = copyId is not null },
                    Failure = null,
                };
                return [begun];
            },
            cancellation
        );
        return begun;
    }

    /// <summary>Returns a node's whole copies of a volume that are not current. There is at least one.</summary>
    private async Task<List<VolumeCopy>> OthersAsync(string name, string nodeId, CancellationToken cancellation)
    {
        var answer = await _nodes.AskAsync(nodeId, new CopyQuery { Names = [name], Measures = true }, cancellation);
        var map = new VolumeMap(await store.ReadAsync(cancellation));
        if (answer.Error is not null)
        {
            throw new ControlException(503, $"node {map.NameOfNode(nodeId)} did not list its volumes: {answer.Error}");
        }

        // A live copy is only known to be surplus if the cluster has a current one elsewhere.
        var homes = map.Named(name).Select(volume => volume.NodeId).Where(id => id.Length > 0).ToList();
        var others = answer
            .Copies.Where(copy =>
                copy.State == CopyState.SetAside
                || (copy is { State: CopyState.Live, IsUnbound: false } && homes.Count > 0 && !homes.Contains(nodeId))
            )
            .Where(copy => !map.Named(name).Any(volume => volume.PendingCopyId == copy.Id || volume.Move?.CopyId == copy.Id))
            .ToList();
        if (others.Count == 0)
        {
            throw ControlException.NotFound(
                $"node {map.NameOfNode(nodeId)} has no copy of volume {name} that is set aside or has diverged"
            );
        }

        return others;
    }

    private async Task AskAsync(string nodeId, Func<INodeVolumes, Task> call)
    {
        try
        {
            await call(_nodes.Of(nodeId));
        }
        catch (RpcFault fault)
        {
            var status = fault.Status == RpcStatus.Unavailable ? 503 : 409;
            throw new ControlException(status, $"node {new VolumeMap(store.View).NameOfNode(nodeId)}: {fault.Message}", fault);
        }
    }

    private Task<bool> CommitAsync(Func<StoreView, IEnumerable<IStoreObject>> decide, CancellationToken cancellation) =>
        store.CommitAsync(
            view => (decide(view).Aggregate(new StoreTransaction(), (all, one) => all.Update(one)), true),
            nameTaken: null,
            cancellation
        );
}

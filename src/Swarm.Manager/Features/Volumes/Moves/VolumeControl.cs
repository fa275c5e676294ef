using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Implements users' requests about the volumes of services. All throw <see cref="ControlException"/>.</summary>
/// <remarks>A volume is named by its name, or by NAME@NODE if services have separate volumes with that name.</remarks>
public sealed partial class VolumeControl(IObjectStore store, VolumeDialer? dial, TimeProvider time)
{
    private readonly VolumeNodes _nodes = new(store, dial);

    internal VolumeControl(IObjectStore store, VolumeNodes nodes, TimeProvider time)
        : this(store, dial: null, time) => _nodes = nodes;

    internal VolumeNodes Nodes => _nodes;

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
        return new VolumeSurvey(survey).ListIn(store.View);
    }

    /// <summary>Asks the nodes for their copies. It changes no record, and needs no leader.</summary>
    public async Task<VolumeSurvey> SurveyAsync(CancellationToken cancellation) =>
        new(await _nodes.SurveyAsync(new CopyQuery(), cancellation));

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
                var (found, target) = (Find(map, volume), NodeOf(view, node));
                ids = (found.Id, target.Id);
                return Move(map, found, target.Id, map.View.Now);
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

        foreach (var member in group.Volumes)
        {
            if (VolumeTexts.TroubleOf(map, member) is { } trouble)
            {
                throw Conflict($"volume {member.Name} cannot be read, because {trouble}: {VolumeTexts.Recovery(map, member)}");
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

    /// <summary>Deletes the copies of a volume on a node, except for a current one.</summary>
    public Task DiscardAsync(string name, string node, CancellationToken cancellation) =>
        DiscardAsync(name, node, copyId: "", force: false, cancellation);

    /// <param name="copyId">The start of the id of one copy, or empty for all.</param>
    /// <param name="force">Whether copies are deleted that may be the last with their data.</param>
    public async Task DiscardAsync(string name, string node, string copyId, bool force, CancellationToken cancellation)
    {
        var (map, nodeId, copies) = await OthersAsync(name, node, copyId, cancellation);

        // A standby would only be made again.
        copies.RemoveAll(copy => map.Named(name).Any(volume => volume.Standby?.CopyId == copy.Id));
        if (copies.Count == 0)
        {
            throw Conflict($"node {node} has only the standby of volume {name}: remove the label swarm.volume.standby first");
        }

        var precious = copies.Find(copy => !copy.IsEmpty && !map.Named(name).Any(volume => IsReplaced(volume, copy)));
        if (!force && precious is not null && map.Named(name).SelectMany(map.UsersOf).FirstOrDefault() is { } user)
        {
            throw Conflict(
                $"the copy of volume {name} on node {node} may have data of service {user.ServiceName} that exists nowhere else. "
                    + $"It was last written {precious.ModifiedAt:u}, and is in {precious.Path}. Use --force to delete it"
            );
        }

        foreach (var copy in copies)
        {
            await DeleteAsync(nodeId, copy, cancellation);
        }

        await ListAsync(measures: false, cancellation);

        bool IsReplaced(ServiceVolume volume, VolumeCopy copy) =>
            map.View.PhaseOf(volume) == VolumePhase.Ready
            && (!volume.Others.FirstOrDefault(other => other.CopyId == copy.Id)?.HasDiverged ?? volume.ReplacedCopyIds.Contains(copy.Id));
    }

    /// <summary>Writes the volume of a node as a tar archive.</summary>
    public Task ExportAsync(string name, string node, bool pause, Stream archive, CancellationToken cancellation) =>
        ExportAsync([name], node, (pause, null, false, false), archive, cancellation);

    /// <summary>Writes volumes of a node as they are at one moment. See <see cref="VolumeExport"/>.</summary>
    public Task ExportAsync(
        IReadOnlyList<string> names,
        string node,
        (bool Pause, TimeSpan? PauseLimit, bool IsSparse, bool ReportsFreeze) how,
        Stream archive,
        CancellationToken cancellation
    )
    {
        var export = new VolumeExport
        {
            Name = names[0],
            Others = [.. names.Skip(1)],
            Pause = how.Pause,
            PauseLimit = how.PauseLimit,
            IsSparse = how.IsSparse,
            ReportsFreeze = how.ReportsFreeze,
        };
        return AskAsync(NodeOf(store.View, node).Id, one => one.ExportAsync(export, archive, cancellation));
    }

    /// <summary>A machine that has left and joined again has two records with one host name.</summary>
    public static Node NodeOf(StoreView view, string reference)
    {
        var present = view.Nodes.Where(node => node.Description.Hostname == reference && VolumeTexts.AbsenceOf(node) is null).ToList();
        return present is [var only] ? only : view.Node(reference);
    }

    private static ServiceVolume Find(VolumeMap map, string reference)
    {
        if (map.View.Volumes.Find(reference) is { } byId)
        {
            return byId;
        }

        var parts = reference.Split('@', 2);
        var found = map.Named(parts[0]).Where(volume => volume.HasData()).ToList();
        if (parts.Length == 1 && found.FindAll(volume => map.UsersOf(volume).Any()) is [var used])
        {
            return used;
        }

        return found.FindAll(volume => parts.Length == 1 || parts[1] == volume.NodeId || parts[1] == map.NameOfNode(volume.NodeId)) switch
        {
            [var volume] => volume,
            [] => throw ControlException.NotFound($"no task has a volume {reference} to itself: see `swarm volume ls --cluster`"),
            _ => throw Conflict(
                "services have separate volumes with this name: write "
                    + string.Join(" or ", found.Select(one => one.NodeId.Length > 0 ? $"{one.Name}@{map.NameOfNode(one.NodeId)}" : one.Id))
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

    /// <summary>Returns a node's whole copies of a volume that are not current. There is at least one.</summary>
    private async Task<(VolumeMap Map, string NodeId, List<VolumeCopy> Copies)> OthersAsync(
        string name,
        string node,
        string copyId,
        CancellationToken cancellation
    )
    {
        var nodeId = NodeOf(await store.ReadAsync(cancellation), node).Id;
        await ListAsync(measures: false, cancellation);
        var answer = await _nodes.AskAsync(nodeId, new CopyQuery { Names = [name], Measures = true }, cancellation);
        var map = new VolumeMap(await store.ReadAsync(cancellation));
        if (answer.Error is not null)
        {
            throw new ControlException(503, $"node {map.NameOfNode(nodeId)} did not list its volumes: {answer.Error}");
        }

        // A live copy of which the cluster has no record belongs to the node.
        var records = map.Named(name).Where(volume => volume.HasData()).ToList();
        var mayBeLive = records.Count > 0 && !records.Exists(volume => volume.NodeId == nodeId && volume.Doubt == VolumeDoubt.None);
        var others = answer
            .Whole(name)
            .Where(copy => copy.State == CopyState.SetAside || (mayBeLive && !copy.IsUnbound))
            .Where(copy => copy.Id.StartsWith(copyId, StringComparison.Ordinal) && !records.Exists(volume => volume.IsSwitchingTo(copy.Id)))
            .ToList();
        if (others.Count == 0)
        {
            throw ControlException.NotFound(
                $"node {map.NameOfNode(nodeId)} has no copy {(copyId + " of").TrimStart()} volume {name} that is set aside or has diverged"
            );
        }

        return (map, nodeId, others);
    }

    private async Task DeleteAsync(string nodeId, VolumeCopy copy, CancellationToken cancellation)
    {
        // Deleting the previous copy may have taken minutes.
        EnsureIsNotData(await store.ReadAsync(cancellation));
        await ChangeAsync(CopyAction.SetAside);

        // A recorded candidate that disappears is waited for, so its record goes before its files.
        await CommitAsync(Forget, cancellation);
        await ChangeAsync(CopyAction.Discard);

        Task ChangeAsync(CopyAction action) => AskAsync(nodeId, _ => _nodes.ChangeAsync(nodeId, copy, action, cancellation));

        IEnumerable<ServiceVolume> Forget(StoreView view)
        {
            EnsureIsNotData(view);
            return from volume in new VolumeMap(view).Named(copy.Name)
                select volume with
                {
                    Others = volume.Others.RemoveAll(other => other.NodeId == nodeId && other.CopyId == copy.Id),
                };
        }

        void EnsureIsNotData(StoreView view)
        {
            if (new VolumeMap(view).Named(copy.Name).Any(volume => volume.IsSwitchingTo(copy.Id) || IsCurrent(volume)))
            {
                throw Conflict($"copy {copy.Id} has become the data of volume {copy.Name} meanwhile, so it was kept");
            }
        }

        bool IsCurrent(ServiceVolume volume) =>
            volume.Doubt == VolumeDoubt.None && volume.NodeId == nodeId && volume.Identity?.CopyId == copy.Id;
    }

    private async Task AskAsync(string nodeId, Func<INodeVolumes, Task> call)
    {
        try
        {
            await call(_nodes.Of(nodeId));
        }
        catch (RpcFault fault)
        {
            var (status, reason) = fault switch
            {
                { IsUnknownCall: true } => (409, "its version is too old for this: upgrade it"),
                { Status: RpcStatus.Unavailable } => (503, fault.Message),
                { Status: RpcStatus.NotFound } => (404, fault.Message),
                _ => (409, fault.Message),
            };
            throw new ControlException(status, $"node {new VolumeMap(store.View).NameOfNode(nodeId)}: {reason}", fault);
        }
    }

    private Task<bool> CommitAsync(Func<StoreView, IEnumerable<IStoreObject>> decide, CancellationToken cancellation) =>
        store.CommitAsync(
            view => (decide(view).Aggregate(new StoreTransaction(), (all, one) => all.Update(one)), true),
            nameTaken: null,
            cancellation
        );
}

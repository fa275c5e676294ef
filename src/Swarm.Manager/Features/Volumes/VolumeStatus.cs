using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Volumes;

/// <summary>A copy of a volume on a node, as users see it (docs/guide/data.md).</summary>
/// <param name="State">current, moving, switching, away, diverged, aside or local.</param>
/// <param name="Size">Bytes on disk, or <c>null</c> if they are not known.</param>
/// <param name="Users">The slots, as SERVICE.SLOT.</param>
/// <param name="Note">The progress of a move, or what is wrong. Otherwise empty.</param>
public sealed record VolumeStatus(
    string Name,
    string NodeId,
    string Node,
    string State,
    long? Size,
    IReadOnlyList<string> Users,
    string Note
)
{
    /// <summary>Time for which a copy stays after it was set aside.</summary>
    internal static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    /// <summary>The id of the volume's record, if this is its current copy. Otherwise empty.</summary>
    public string Id { get; init; } = "";

    /// <summary>Why the last move failed. Otherwise empty.</summary>
    public string Error { get; init; } = "";

    /// <summary>The directory on the node, if the node was asked.</summary>
    public string? Path { get; init; }

    /// <summary>The labels, if the node was asked.</summary>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <summary>Returns what the store knows, without asking the nodes.</summary>
    public static IReadOnlyList<VolumeStatus> Of(StoreView view) => Of(new VolumeMap(view), []);

    internal static IReadOnlyList<VolumeStatus> Of(VolumeMap map, NodeCopies[] survey)
    {
        var unlisted = survey
            .SelectMany(node => node.Copies.Where(copy => copy.State != CopyState.Incoming).Select(copy => (node.NodeId, Copy: copy)))
            .ToList();
        List<VolumeStatus> all = [];
        foreach (var volume in map.View.Volumes.Where(volume => volume is { IsUnbound: false, NodeId.Length: > 0 }))
        {
            Add(Of(map, volume), copy => copy.State == CopyState.Live && copy.Name == volume.Name);
        }

        foreach (
            var (name, other) in map
                .View.Volumes.SelectMany(volume => volume.Others.Select(other => (volume.Name, other)))
                .DistinctBy(pair => pair.other.CopyId)
        )
        {
            if (other.SetAsideAt is { } since)
            {
                var note = other.HasDiverged ? "had diverged; kept until you discard it" : $"deleted after {since + Retention:u}";
                Add(Other(map, name, other.NodeId, "aside", note), copy => copy.Id == other.CopyId);
            }
            else if (!map.Named(name).Any(volume => volume.NodeId == other.NodeId))
            {
                Add(Other(map, name, other.NodeId, "diverged", "not the current data"), copy => copy.Id == other.CopyId);
            }
        }

        all.AddRange(unlisted.Select(one => Unrecorded(map, one.NodeId, one.Copy).With(one.Copy)));
        return
        [
            .. all.OrderBy(one => one.Name, StringComparer.Ordinal)
                .ThenBy(one => one.Id.Length == 0)
                .ThenBy(one => one.Node, StringComparer.Ordinal),
        ];

        void Add(VolumeStatus status, Func<VolumeCopy, bool> isIt)
        {
            var found = unlisted.Find(one => one.NodeId == status.NodeId && isIt(one.Copy));
            unlisted.Remove(found);
            all.Add(status.With(found.Copy));
        }
    }

    internal static VolumeStatus Of(VolumeMap map, ServiceVolume volume)
    {
        var error = volume.Failure is { } failure ? VolumeTexts.Failed(map, volume, failure) : "";
        var absence = VolumeTexts.AbsenceOf(map.View.Nodes.Find(volume.NodeId));
        var (state, note) = volume switch
        {
            { Move: { } move } => ("moving", $"to {map.NameOfNode(move.TargetNodeId)}: {StepOf(volume, move)}"),
            _ when absence is not null => ("away", $"its node {absence}"),
            { PendingCopyId.Length: > 0 } => ("switching", $"to {map.NameOfNode(volume.NodeId)}: switching"),
            _ => ("current", error),
        };
        return new VolumeStatus(
            volume.Name,
            volume.NodeId,
            map.NameOfNode(volume.NodeId),
            state,
            volume.Size > 0 ? volume.Size : null,
            NamesOf(map.UsersOf(volume)),
            note
        )
        {
            Id = volume.Id,
            Error = error,
        };
    }

    private static string StepOf(ServiceVolume volume, VolumeMove move) =>
        move switch
        {
            { Cause: VolumeMoveCause.Replacement, IsStopping: false } => "receiving new data",
            { Cause: VolumeMoveCause.Replacement } => "stopping its tasks",
            { IsStopping: true } => "stopping its tasks and copying the rest",
            _ => $"{Math.Min(100, move.Copied * 100 / Math.Max(1, volume.Size))}% copied",
        };

    private static VolumeStatus Unrecorded(VolumeMap map, string nodeId, VolumeCopy copy)
    {
        if (copy.State == CopyState.SetAside)
        {
            return Other(map, copy.Name, nodeId, "aside", "");
        }

        var isOutdated = map.Named(copy.Name).Any(volume => volume.OutdatedNodeIds.Contains(nodeId));
        return isOutdated ? Other(map, copy.Name, nodeId, "diverged", "about to be set aside") : Other(map, copy.Name, nodeId, "local", "");
    }

    private static VolumeStatus Other(VolumeMap map, string name, string nodeId, string state, string note) =>
        new(name, nodeId, map.NameOfNode(nodeId), state, null, state == "aside" ? [] : NamesOf(map.MountersOf(name, nodeId)), note);

    private static List<string> NamesOf(IEnumerable<SwarmTask> tasks) =>
        [
            .. tasks
                .Select(task => task.Slot > 0 ? $"{task.ServiceName}.{task.Slot}" : task.ServiceName)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    private VolumeStatus With(VolumeCopy? copy) =>
        this with
        {
            Path = copy?.Path,
            Labels = copy?.Labels,
            Size = copy?.Size >= 0 ? copy.Size : Size,
        };
}

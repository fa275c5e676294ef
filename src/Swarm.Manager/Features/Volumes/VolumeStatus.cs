using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes;

/// <summary>A copy of a volume on a node, as users see it (docs/reference/volumes.md).</summary>
/// <param name="State">current, moving, switching, away, missing, unclear, standby, candidate, diverged, aside or local.</param>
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

    public string CopyId { get; init; } = "";

    public string DataId { get; init; } = "";

    public long Generation { get; init; }

    /// <inheritdoc cref="ServiceVolume.ArrivalNodeId"/>
    public string ArrivalNodeId { get; init; } = "";

    public DateTimeOffset? ModifiedAt { get; init; }

    public bool HasDriverOptions { get; init; }

    /// <summary>Set for a standby, and for the current copy of its volume.</summary>
    public VolumeStandby? Standby { get; init; }

    /// <summary>Returns the note, which for a standby begins with its age.</summary>
    public string NoteAt(DateTimeOffset now)
    {
        if (Standby is null || Id.Length > 0)
        {
            return Note;
        }

        var age = (long?)(now - Standby.TakenAt)?.TotalSeconds switch
        {
            null => "not whole yet",
            < 180 and var seconds => $"{Math.Max(0, seconds)} s old",
            < 3 * 3600 and var seconds => $"{seconds / 60} min old",
            var seconds => $"{seconds / 3600} h old",
        };
        return Note.Length > 0 ? $"{age}; {Note}" : age;
    }

    /// <summary>Returns what the store knows, without asking the nodes.</summary>
    public static IReadOnlyList<VolumeStatus> Of(StoreView view) => Of(new VolumeMap(view), []);

    internal static IReadOnlyList<VolumeStatus> Of(VolumeMap map, NodeCopies[] survey)
    {
        var unlisted = survey
            .SelectMany(node => node.Copies.Where(copy => copy.State != CopyState.Incoming).Select(copy => (node.NodeId, Copy: copy)))
            .ToList();
        List<VolumeStatus> all = [];
        foreach (var volume in map.View.Volumes.Where(volume => volume.HasData()))
        {
            Add(Of(map, volume), copy =>
                copy.State == CopyState.Live && copy.Name == volume.Name && (volume.Doubt == VolumeDoubt.None || copy.IsEmpty)
            );
            if (DisplayedStandby(map, volume) is { } standby)
            {
                var status = new VolumeStatus(
                    volume.Name,
                    standby.NodeId,
                    map.NameOfNode(standby.NodeId),
                    "standby",
                    null,
                    [],
                    standby.Error
                );
                Add(status with { Standby = standby, CopyId = standby.CopyId, DataId = volume.Data?.Id ?? "" }, copy =>
                    copy.Id == standby.CopyId
                );
            }
        }

        var others = map.View.Volumes.SelectMany(volume => volume.Others.Select(other => (volume, other)));
        foreach (var (volume, other) in others.DistinctBy(pair => (pair.other.NodeId, pair.other.CopyId)))
        {
            if (
                other.SetAsideAt is not null
                || !map.Named(volume.Name).Any(one => one.NodeId == other.NodeId && one.Doubt == VolumeDoubt.None)
            )
            {
                Add(Of(map, volume, other), copy => copy.Id == other.CopyId);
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
        var (state, note) = map.View.PhaseOf(volume) switch
        {
            VolumePhase.Copying or VolumePhase.Stopping => (
                "moving",
                $"to {map.NameOfNode(volume.Move!.TargetNodeId)}: {StepOf(volume, volume.Move)}"
            ),
            VolumePhase.Unverified => ("unclear", "not compared with the nodes since the recovery"),
            VolumePhase.InDoubt => (volume.Doubt == VolumeDoubt.Missing ? "missing" : "unclear", VolumeTexts.TroubleOf(map, volume)!),
            VolumePhase.Away => ("away", $"its node {VolumeTexts.AbsenceOf(map.View.Nodes.Find(volume.NodeId))}"),
            VolumePhase.Installing => ("switching", $"to {map.NameOfNode(volume.NodeId)}: switching"),
            _ => ("current", error.Length > 0 ? error : RemarksOn(map, volume)),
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
            ArrivalNodeId = volume.ArrivalNodeId,
            Standby = DisplayedStandby(map, volume),
            CopyId = volume.Identity?.CopyId ?? "",
            DataId = volume.Identity?.Id ?? "",
            Generation = volume.Identity?.Generation ?? 0,
        };
    }

    private static string RemarksOn(VolumeMap map, ServiceVolume volume)
    {
        string?[] remarks =
        [
            volume.Anonymous is { } mount ? $"anonymous, at {TerminalText.Printable(mount.Target)}" : null,
            map.IsUnwritten(volume) ? "no task has written to it" : null,
            IsArmed(map, volume) ? $"switches after {volume.Lease!.Silence.TotalSeconds} s of silence" : null,
        ];
        return string.Join("; ", remarks.OfType<string>());
    }

    private static bool IsArmed(VolumeMap map, ServiceVolume volume) =>
        map.View.LeaseOf(volume) is { ExpiredAt: null } && volume.Standby?.TakenAt is not null && !map.UnleasedOf(volume).Any();

    private static VolumeStandby? DisplayedStandby(VolumeMap map, ServiceVolume volume) =>
        volume.Standby is { } standby ? standby with { TakenAt = map.View.TimeOfDay(standby.TakenAt) } : null;

    private static VolumeStatus Of(VolumeMap map, ServiceVolume volume, OtherVolumeCopy other)
    {
        var facts = $"copy {VolumeTexts.ShortId(other.CopyId)}" + (other.ModifiedAt is { } written ? $", last written {written:u}" : "");
        var (state, note) = other switch
        {
            _ when volume.Doubt != VolumeDoubt.None => (other.SetAsideAt is null ? "candidate" : "aside", facts),
            { IsLeftBehind: true } => ("diverged", $"the data from before a failover; {facts}"),
            { SetAsideAt: null } => ("diverged", $"not the current data; {facts}"),
            { HasDiverged: true } => ("aside", $"kept until you discard it; {facts}"),
            _ when VolumeTexts.TroubleOf(map, volume) is not null => ("aside", facts),
            _ => ("aside", $"deleted after {map.View.TimeOfDay(other.SetAsideAt + Retention):u}"),
        };
        return Other(map, volume.Name, other.NodeId, state, note) with
        {
            Size = other.ModifiedAt is null ? null : other.Size,
            CopyId = other.CopyId,
            DataId = other.DataId,
            Generation = other.Generation,
            ModifiedAt = other.ModifiedAt,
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
            HasDriverOptions = copy is { IsUnbound: true } && !VolumeLabel.IsDisposable(copy.Labels),
            Size = copy?.Size >= 0 ? copy.Size : Size,
            ModifiedAt = copy?.Size >= 0 ? copy.ModifiedAt : ModifiedAt,
        };
}

using Swarm.Api.Wire;
using Swarm.Compose.Transport;
using Swarm.Model.Templates;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>A path with all its mounts in the compose file, and all facts that the <see cref="MountRules"/> read.</summary>
/// <param name="Former">The mount that has its record, if it was deployed before.</param>
internal sealed record ProjectSource(ProjectPath Path, ClientFiles Here, IReadOnlyList<MountUse> Uses, PlacedMount? Former)
{
    /// <summary>The mount that messages name.</summary>
    internal MountUse Main => Uses.FirstOrDefault(use => use.Writes, Uses[0]);

    internal SourceKind? Declared => Uses.Select(use => use.Details.Declared).FirstOrDefault(kind => kind is not null);

    internal bool IsWritable => Main.Writes;

    internal bool KeepsWrites => Uses.Any(use => use.Class.HoldsData);

    internal bool HasSeveralWriters => Uses.Any(use => use.Class.HoldsData && !use.Spec.IsSingle());

    /// <summary>The first mount whose replicas would each write their own copy, although nothing says so.</summary>
    internal MountUse? Split => Uses.FirstOrDefault(use => use.Class.IsSplit);

    /// <summary>Whether several tasks write to it, and all services say that each node has its own or that it is shared.</summary>
    internal bool IsPerNode => HasSeveralWriters && Uses.All(use => use.Class is { Copies: MountCopies.PerNode } or { IsShared: true });

    internal bool IsRelative => Uses.Any(use => use.Details.IsRelative);

    internal bool HasReplicas => !Uses.All(use => use.Spec.IsSingle());

    internal bool HadCopies => Former is { Kind: SourceKind.Undeclared, Home: InCopy };

    internal bool IsMadeWritable => IsWritable && Former is { Kind: SourceKind.Files, Writes: false };

    /// <summary>Whether its tasks have had copies, beside a volume from before that no task wrote to.</summary>
    internal bool HasOutdatedVolume => Former?.Home is InCopy && Volume.Content is { IsWritten: false };

    /// <summary>Whether its volume is new or empty. The client's files do not take the place of data that the cluster waits for.</summary>
    internal bool IsVacant => Volume.IsKnown ? Volume.Content is { IsEmpty: true } : !(Kind == SourceKind.Data && Volume.MayBeWritten);

    internal bool GetsStream => Kind == SourceKind.Data && TakesData;

    internal bool HadReplicas { get; init; }

    internal bool WasWritable { get; init; }

    internal bool IsOnlyOnClient { get; init; }

    internal bool IsFolderOnAllNodes { get; init; }

    /// <summary>Whether it is relative, and has neither a record nor a volume.</summary>
    internal bool IsNew { get; init; }

    internal bool IsInPathOfNodes { get; init; }

    /// <summary>The volume with its name, and its places in the volume of a directory above it: as files, and as data.</summary>
    internal (VolumeFacts? Own, VolumeFacts? AsFiles, VolumeFacts? AsData) Candidates { get; init; }

    internal VolumeFacts? Outer => Kind == SourceKind.Data ? Candidates.AsData : Candidates.AsFiles;

    internal VolumeFacts? RecordedVolume { get; init; }

    /// <summary>The volume that it gets, unless it gets copies or a path.</summary>
    internal VolumeFacts Volume => RecordedVolume ?? Outer ?? Candidates.Own!;

    /// <summary>Whether its volume has one current copy, and the cluster can fill that from a stream.</summary>
    internal bool TakesData { get; init; }

    /// <summary>Whether the client has more than its vacant volume got before: content, or anything if that got nothing.</summary>
    internal bool BringsData { get; init; }

    /// <summary>Whether the client has the files that its volume got. It reads them, so only the last rules ask.</summary>
    internal Lazy<bool> IsUnchanged { get; init; } = new(false);

    internal SourceKind Kind { get; init; }

    internal Home Home { get; init; } = new InCopy();

    /// <summary>The names of the rules that have decided so far.</summary>
    internal IReadOnlyList<string> Reasons { get; init; } = [];

    /// <summary>Whether its volume stands for this path, and not for a directory above it.</summary>
    internal bool IsRoot => (Home as InVolume)?.Root == $"{Path}";
}

/// <param name="Content">Is <c>null</c> if no node shows the volume.</param>
/// <param name="HasMark">Whether something says which files it began with.</param>
internal sealed record VolumeFacts(InVolume Home, bool IsKnown, ContentAnswer? Content, bool HasData, bool MayBeWritten, bool HasMark)
{
    internal bool HasUnknownOrigin => HasData && !HasMark;
}

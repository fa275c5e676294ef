using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>A path with all its mounts in the compose file.</summary>
/// <param name="Former">The mount that has its record, if it was deployed before.</param>
internal sealed record ProjectSource(ProjectPath Path, IReadOnlyList<MountUse> Uses, PlacedMount? Former)
{
    internal SourceKind Kind { get; init; }

    internal Home Home { get; init; } = new InCopy();

    /// <summary>The mount that messages name.</summary>
    internal MountUse Main => Uses.FirstOrDefault(use => use.Writes, Uses[0]);

    internal SourceKind? Declared => Uses.Select(use => use.Details.Declared).FirstOrDefault(kind => kind is not null);

    internal bool IsWritable => Main.Writes;

    internal bool IsRelative => Uses.Any(use => use.Details.IsRelative);

    internal bool HasReplicas => !Uses.All(use => use.Spec.IsSingle());

    /// <summary>Whether its volume stands for this path, and not for a directory above it.</summary>
    internal bool IsRoot => (Home as InVolume)?.Root == $"{Path}";
}

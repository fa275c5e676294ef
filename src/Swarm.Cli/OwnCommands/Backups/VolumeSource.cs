using Swarm.Cli.Backups;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>A volume or a path that is to be saved.</summary>
/// <param name="NodeId">Empty outside a cluster.</param>
/// <param name="Users">The slots or containers that have it.</param>
internal sealed record VolumeSource(string Name, string NodeId, VolumeOrigin Origin, IReadOnlyList<string> Users)
{
    /// <summary>The id of a volume that the cluster records, or empty.</summary>
    public string Id { get; init; } = "";

    /// <summary>The host name of its node.</summary>
    public required string Node { get; init; }

    /// <summary>Whether that is not the engine's own node.</summary>
    public bool IsRemote { get; init; }

    public Dictionary<string, string>? Labels { get; init; }

    public (string? Id, long Generation) Data { get; init; }

    /// <summary>Why the volume cannot be read now, or <c>null</c>.</summary>
    public string? Obstacle { get; init; }

    public bool IsMoving { get; init; }

    public bool HasDriverOptions { get; init; }

    /// <inheritdoc cref="SetMember.IsAnonymous"/>
    public bool IsAnonymous { get; init; }

    /// <inheritdoc cref="SetMember.IsUnwritten"/>
    public bool IsUnwritten { get; init; }

    /// <summary>Whether no current revision needs it, so that its owner may have deleted it.</summary>
    public bool MayBeGone { get; init; }

    public bool IsPath => Name.StartsWith('/');

    /// <summary>Whether a restore of other data of its task needs it too.</summary>
    public bool IsCompanion => !IsAnonymous && !IsUnwritten && !HasDriverOptions;

    /// <summary>Stays the same when the volume moves.</summary>
    public string Key => Id.Length > 0 ? Id : $"{Name}@{NodeId}";

    public string Reference => Node.Length > 0 ? $"{Name}@{Node}" : Name;

    /// <param name="reference">NAME, or NAME@NODE.</param>
    public bool IsCalled(string reference) =>
        new[] { Name, Name.TrimEnd('/'), Name + "/" }.Any(name =>
            reference == name || reference == $"{name}@{Node}" || reference == $"{name}@{NodeId}"
        );
}

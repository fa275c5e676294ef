using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

public enum DataKind
{
    /// <summary>A named volume whose current copy the cluster records.</summary>
    Volume,

    /// <summary>A named volume of which each node has its own.</summary>
    LocalVolume,
    AnonymousVolume,
    BindMount,

    /// <summary>One version of a path that a deployment has sent.</summary>
    Files,

    /// <summary>An image of services that was built or loaded on a manager.</summary>
    Image,

    /// <summary>A repository of the cluster's registry.</summary>
    Repository,
}

public sealed record DataUser(string Service, ImmutableArray<int> Revisions);

/// <summary>A copy that is behind the data.</summary>
/// <param name="NodeId">Empty for a backup.</param>
public sealed record EarlierCopy(string Kind, string NodeId, DateTimeOffset At);

/// <summary>One piece of data.</summary>
/// <param name="Id">Identifies it within its kind.</param>
/// <param name="Parts">For each part, the ids of the nodes that hold it. Only content of the registry has several parts.</param>
public sealed record DataItem(
    DataKind Kind,
    string Id,
    string Name,
    IReadOnlyList<DataUser> Users,
    IReadOnlyList<ImmutableArray<string>> Parts
)
{
    internal IReadOnlyList<EarlierCopy> Copies { get; init; } = [];

    public DateTimeOffset? BackedUpAt { get; init; }

    /// <summary>Whether it is on a file server. Its holder is then only a node that can read it.</summary>
    public bool IsOnServer { get; init; }

    /// <summary>Whether the managers store it. A leave deletes such data, and spares all other.</summary>
    public bool IsContent => Kind is DataKind.Files or DataKind.Image or DataKind.Repository;

    /// <summary>The registry also serves users outside the cluster.</summary>
    internal bool IsNeeded => Users.Count > 0 || Kind == DataKind.Repository;

    public IEnumerable<string> Holders => Parts.SelectMany(holders => holders).Distinct();

    public string KindName =>
        Kind switch
        {
            DataKind.LocalVolume => "local volume",
            DataKind.AnonymousVolume => "anonymous volume",
            DataKind.BindMount => "bind mount",
            _ => Kind.ToString().ToLowerInvariant(),
        };

    public string Description => Users is [var first, ..] ? $"{KindName} {Name} of service {first.Service}" : $"{KindName} {Name}";

    /// <summary>A copy on a node that is down may never be seen again, so it does not count.</summary>
    public static bool IsInReach(StoreView view, string nodeId) =>
        view.Nodes.Find(nodeId)?.Status.State is NodeState.Ready or NodeState.Suspect;

    /// <summary>Only content has other holders. A former manager among them may be leaving at the same time.</summary>
    internal bool HasLastCopyOn(StoreView view, string nodeId) =>
        !IsOnServer
        && Parts.Any(holders =>
            holders.Contains(nodeId)
            && !holders.Any(other => other != nodeId && IsInReach(view, other) && view.Nodes.Find(other)!.Spec.Role == NodeRole.Manager)
        );

    /// <summary>Returns the newest of the copies and backups that would outlive a node.</summary>
    public EarlierCopy? FallbackWithout(StoreView view, string nodeId) =>
        Copies
            .Where(copy => copy.NodeId != nodeId && IsInReach(view, copy.NodeId))
            .Concat(BackedUpAt is { } at ? [new EarlierCopy("backup", "", at)] : [])
            .MaxBy(copy => copy.At);
}

namespace Swarm.Model;

/// <summary>The releases that a cluster tells apart. The values are stored, and compared by their order.</summary>
public enum Release : byte
{
    Earlier = 0,
    V1_4 = 4,
    V1_5 = 5,
}

/// <summary>
/// The lowest release among the nodes of a cluster. It follows from the records that the leader writes when a node registers
/// (docs/decisions/0011-format-compatibility.md). A feature that all nodes must understand asks here, and says when its gate is deleted.
/// </summary>
/// <param name="Lowest">A node with that release, or <c>null</c> if none has registered.</param>
public sealed record ClusterLevel(Release Release, Node? Lowest)
{
    public const Release Current = Release.V1_5;

    /// <summary>The previous release, which is the oldest that a node may have.</summary>
    public const Release Oldest = Release.V1_4;

    public static readonly Version OldestVersion = new(1, (int)Oldest);

    public static ClusterLevel Of(IEnumerable<Node> nodes) =>
        nodes.Where(HasRegistered).MinBy(node => ReleaseOf(node.Description)) is { } lowest
            ? new(ReleaseOf(lowest.Description), lowest)
            : new(Current, null);

    /// <summary>A node has a record from its join on, but describes itself only when it registers.</summary>
    public static bool HasRegistered(Node node) => node.Description.EngineVersion.Length > 0;

    /// <summary>Returns why a node may not be in a cluster, or <c>null</c>.</summary>
    public static string? RefusalOf(NodeDescription node) =>
        ReleaseOf(node) < Oldest ? TooOld($"node {node.Hostname}", node.EngineVersion) : null;

    /// <summary>The same for a client, which sees only the version, such as 1.3.12+g1a2b3c4d. The first releases had no number.</summary>
    public static string? RefusalOf(string machine, string version) =>
        Version.TryParse(string.Join('.', version.Split('.').Take(2)), out var number) && number >= OldestVersion
            ? null
            : TooOld(machine, version);

    /// <summary>Returns what keeps the cluster from using a feature of <paramref name="needed"/>, or <c>null</c>.</summary>
    public string? ObstacleTo(Release needed) =>
        Release < needed ? $"node {Lowest!.Description.Hostname} still has Swarm {Lowest.Description.EngineVersion}" : null;

    /// <summary>A node of 1.4 names no release, and is known by the last flag that 1.4 introduced.</summary>
    private static Release ReleaseOf(NodeDescription node) =>
        node is { Release: Release.Earlier, LimitsAccess: true } ? Release.V1_4 : node.Release;

    private static string TooOld(string machine, string version) =>
        TerminalText.Printable($"{machine} has Swarm {version}, which is older than the previous release, {OldestVersion}");
}

namespace Swarm.Chaos.Faults;

/// <summary>The targets of faults. They are resolved to nodes when the fault happens.</summary>
public static class Target
{
    public const string Leader = "leader";
    public const string Follower = "follower";

    /// <summary>A random manager.</summary>
    public const string Manager = "manager";

    /// <summary>
    /// The largest number of managers that can fail without loss of quorum, but at least one. May include the leader.
    /// </summary>
    public const string Minority = "minority";

    /// <summary>A majority of the managers. Their failure causes loss of quorum.</summary>
    public const string Majority = "majority";

    public const string Managers = "managers";
    public const string Worker = "worker";

    /// <summary>A manager or a worker.</summary>
    public const string Node = "node";

    /// <summary>All managers and workers.</summary>
    public const string Nodes = "nodes";

    public static readonly IReadOnlyList<string> All = [Manager, Leader, Follower, Minority, Majority, Managers, Worker, Node, Nodes];

    public static readonly IReadOnlyList<string> OneManager = [Manager, Leader, Follower];

    internal static readonly IReadOnlyList<string> OneNode = [.. OneManager, Worker, Node];

    /// <summary>Splits a list of nodes, services or tasks.</summary>
    internal static string[] Names(string? list) => list?.Split(',', StringSplitOptions.TrimEntries) ?? [];
}

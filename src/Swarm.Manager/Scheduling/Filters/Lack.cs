using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>One thing that keeps a task off a node.</summary>
/// <param name="Text">Words without the node's name, so that nodes can share them.</param>
/// <param name="Remedies">Each of them ends this lack by itself.</param>
internal sealed record Lack(string Text, IReadOnlyList<Remedy> Remedies);

/// <summary>The kinds of remedies, smallest change first.</summary>
internal enum RemedyKind
{
    Wait,
    Activate,
    Label,
    RaiseLimit,
    LowerReservation,
    FreeRoom,
    ChangePort,
    BringBack,
    RemoveConstraint,
    MoveData,
    ChangeSoftware,
}

/// <param name="Text">Continues "A task would fit on NODE if you".</param>
internal sealed record Remedy(RemedyKind Kind, string Text)
{
    /// <summary>The share of a reservation that is missing, which orders remedies of one kind.</summary>
    internal double Shortfall { get; init; }

    /// <param name="words">The arguments of `swarm`.</param>
    internal static Remedy Run(RemedyKind kind, params string[] words) => new(kind, $"run `swarm {string.Join(' ', words.Select(Quote))}`");

    internal static Remedy UpdateService(RemedyKind kind, SwarmTask task, string flag, string value) =>
        Run(kind, "service", "update", flag, value, task.ServiceName);

    internal static Remedy UpdateNode(RemedyKind kind, Node node, string flag, string value) =>
        Run(kind, "node", "update", flag, value, node.Description.Hostname is { Length: > 0 } name ? name : node.Id);

    /// <summary>Users paste these commands into a shell, and a worker chooses its own host name.</summary>
    private static string Quote(string word) =>
        word.All(letter => char.IsAsciiLetterOrDigit(letter) || "-_.=:/".Contains(letter))
            ? word
            : "'" + word.Replace("'", @"'\''", StringComparison.Ordinal) + "'";
}

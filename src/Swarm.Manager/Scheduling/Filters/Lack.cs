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

/// <param name="TextFor">Continues "A task would fit on NODE if you". It gets the word by which a command finds that node.</param>
internal sealed record Remedy(RemedyKind Kind, Func<string, string> TextFor)
{
    internal Remedy(RemedyKind kind, string text)
        : this(kind, _ => text) { }

    /// <summary>The share of a reservation that is missing, which orders remedies of one kind.</summary>
    internal double Shortfall { get; init; }

    /// <param name="words">The arguments of `swarm` that come before the node.</param>
    internal static Remedy RunForNode(RemedyKind kind, params string[] words) => new(kind, node => $"run {CommandOf([.. words, node])}");

    internal static Remedy UpdateService(RemedyKind kind, SwarmTask task, string flag, string value)
    {
        var effect = task.JobIteration is null ? "" : " (which runs the job again)";
        return new(kind, $"run {CommandOf("service", "update", flag, value, task.ServiceName)}{effect}");
    }

    internal static Remedy UpdateNode(RemedyKind kind, string flag, string value) => RunForNode(kind, "node", "update", flag, value);

    /// <param name="words">The arguments of `swarm`.</param>
    internal static string CommandOf(params string[] words) => $"`swarm {string.Join(' ', words.Select(Quote))}`";

    /// <summary>Users paste these commands into a shell, and a worker chooses its own host name.</summary>
    private static string Quote(string word) =>
        word.All(letter => char.IsAsciiLetterOrDigit(letter) || "-_.=:/".Contains(letter))
            ? word
            : "'" + word.Replace("'", @"'\''", StringComparison.Ordinal) + "'";
}

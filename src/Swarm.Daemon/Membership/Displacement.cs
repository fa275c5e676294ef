namespace Swarm.Daemon.Membership;

/// <summary>
/// Decides whether a manager sets its log aside. After a recovery without this manager, the log may have the only copy of the last writes.
/// </summary>
internal static class Displacement
{
    internal static LogDecision Decide(DisplacementFacts facts) =>
        facts switch
        {
            DisplacementFacts.Following following => BeforeFollowing(following),
            DisplacementFacts.Asking { IsUnfinished: true } => new(LogAction.SetAside, LogReason.Unfinished),
            DisplacementFacts.Refused refused => AfterRefusal(refused),
            _ => new(LogAction.Leave, LogReason.NotDisplaced),
        };

    /// <summary>As a worker the node would delete the log, and as a manager it would let the new leader overwrite it.</summary>
    private static LogDecision BeforeFollowing(DisplacementFacts.Following facts)
    {
        if (!facts.HasMissedRecovery)
        {
            return new(LogAction.Leave, LogReason.NotDisplaced);
        }

        if (facts.IsAmongManagers)
        {
            return new(LogAction.Leave, LogReason.StillManager);
        }

        return new(LogAction.SetAside, LogReason.MissedRecovery);
    }

    private static LogDecision AfterRefusal(DisplacementFacts.Refused facts)
    {
        if (!facts.HasRefusedLog)
        {
            return new(LogAction.Leave, LogReason.NotDisplaced);
        }

        return facts.Answer switch
        {
            null => new(LogAction.Ask, LogReason.UnexplainedRefusal),

            // A removed node gets neither a session nor a certificate that would tell it of the recovery later.
            { IsRemoved: true, HasMissedRecovery: true } => new(LogAction.SetAside, LogReason.MissedRecovery),
            { IsRemoved: true } => new(LogAction.Leave, LogReason.OnlyRemoved),

            // Leaving deletes the log, so a doubt keeps it. A node that stays learns the cause from its next session.
            _ when facts.IsLeaving => new(LogAction.SetAside, LogReason.UnexplainedRefusal),
            _ => new(LogAction.Leave, LogReason.UnexplainedRefusal),
        };
    }
}

/// <summary>What a node knows at each of the moments at which its log may be in danger.</summary>
internal closed record DisplacementFacts
{
    /// <summary>The node is about to take a role from a cluster.</summary>
    internal sealed record Following(bool HasMissedRecovery, bool IsAmongManagers) : DisplacementFacts;

    /// <summary>The node is about to ask for a session.</summary>
    /// <param name="IsUnfinished">Whether the disk has refused to set the log aside.</param>
    internal sealed record Asking(bool IsUnfinished) : DisplacementFacts;

    /// <summary>Another manager has just refused this one, or the node is about to leave.</summary>
    /// <param name="HasRefusedLog">Whether the node is refused, for another cause than a divergence, and still has its log.</param>
    /// <param name="Answer"><c>null</c> until the other nodes have been asked.</param>
    internal sealed record Refused(bool IsLeaving, bool HasRefusedLog, RefusalAnswer? Answer) : DisplacementFacts;
}

/// <summary>What the other nodes say about a manager that was refused.</summary>
internal sealed record RefusalAnswer(bool IsRemoved, bool HasMissedRecovery);

internal readonly record struct LogDecision(LogAction Action, LogReason Reason);

internal enum LogAction
{
    /// <summary>The log stays where it is, and shares the fate of the role.</summary>
    Leave,

    /// <summary>The decision needs a <see cref="RefusalAnswer"/>.</summary>
    Ask,
    SetAside,
}

internal enum LogReason
{
    NotDisplaced,

    /// <summary>The recovered cluster counts this node among its managers.</summary>
    StillManager,

    /// <summary>The cluster that has removed this manager has all of its writes.</summary>
    OnlyRemoved,
    MissedRecovery,

    /// <summary>No node has said that this one was removed.</summary>
    UnexplainedRefusal,

    /// <summary>An earlier attempt to set the log aside has failed.</summary>
    Unfinished,
}

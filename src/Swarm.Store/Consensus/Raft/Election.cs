using System.Collections.Immutable;
using System.Globalization;
using MessagePack;

namespace Swarm.Store.Consensus.Raft;

public enum ElectionOutcome : byte
{
    /// <summary>No majority has granted the pre-vote, so the term has not changed.</summary>
    Withdrawn = 0,
    Lost = 1,
    Won = 2,
}

/// <summary>One candidacy, as the candidate saw it. It names managers by their ids.</summary>
[MessagePackObject]
public sealed record Election
{
    /// <summary>The candidate's time of day.</summary>
    [Key(0)]
    public DateTimeOffset At { get; init; }

    [Key(1)]
    public long Term { get; init; }

    [Key(2)]
    public string Candidate { get; init; } = "";

    [Key(3)]
    public ElectionOutcome Outcome { get; init; }

    /// <summary>The last leader that the candidate knew, or empty.</summary>
    [Key(4)]
    public string FormerLeader { get; init; } = "";

    /// <summary>For how long the candidate had not heard from that leader.</summary>
    [Key(5)]
    public TimeSpan Silence { get; init; }

    [Key(6)]
    public ImmutableArray<string> Granted { get; init; } = [];

    [Key(7)]
    public ImmutableArray<string> Refused { get; init; } = [];

    /// <summary>The voters that had not answered when the round ended.</summary>
    [Key(8)]
    public ImmutableArray<string> Silent { get; init; } = [];

    /// <summary>Returns a sentence with the outcome and the votes.</summary>
    public string ResultText(Func<string, string> nameOf)
    {
        var share = $"{Granted.Length} of {Granted.Length + Refused.Length + Silent.Length} votes ({Names(Granted)})";
        var result = Outcome switch
        {
            ElectionOutcome.Won => $"wins term {Term} with {share}",
            ElectionOutcome.Lost => $"does not win term {Term} with {share}",
            _ => $"stays in term {Term}, because it would get only {share}",
        };
        var refused = Refused.IsEmpty ? "" : $"; {Names(Refused)} refused";
        var silent = Silent.IsEmpty ? "" : $"; no answer from {Names(Silent)}";
        return $"{nameOf(Candidate)} {result}{refused}{silent}.";

        string Names(IEnumerable<string> ids) => string.Join(", ", ids.Select(nameOf).Order(StringComparer.Ordinal));
    }

    /// <summary>Returns a sentence that says why the candidate stood.</summary>
    public string ReasonText(Func<string, string> nameOf) =>
        FormerLeader switch
        {
            "" => "It had not heard from a leader since its start.",
            _ when FormerLeader == Candidate => "It had stopped leading, and had not heard from a successor.",
            _ => string.Create(
                CultureInfo.InvariantCulture,
                $"It had not heard from the leader {nameOf(FormerLeader)} for {Silence.TotalSeconds:0.00} s."
            ),
        };
}

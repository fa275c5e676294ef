using System.Text.Json.Serialization;

namespace Swarm.Chaos.Checkers;

[JsonConverter(typeof(JsonStringEnumConverter<Verdict>))]
public enum Verdict
{
    Held,

    /// <summary>
    /// Undecided: there was too little evidence, or the search reached its limit. Never treated as <see cref="Held"/>.
    /// </summary>
    Unknown,
    Violated,
}

/// <summary>The result of a checker.</summary>
/// <param name="Property">The property that was checked, such as "nothing acknowledged is lost".</param>
/// <param name="Summary">One line that says what was checked, or what is wrong.</param>
/// <param name="Details">The evidence, most relevant first. At most <see cref="MaxDetails"/> lines.</param>
public sealed record Finding(string Property, Verdict Verdict, string Summary, IReadOnlyList<string> Details)
{
    /// <summary>The maximum number of details. More would not add information.</summary>
    public const int MaxDetails = 20;

    /// <summary>Indicates that the details are the end of a program's output, whose last lines say most.</summary>
    internal bool QuotesOutput { get; init; }

    /// <summary>What went wrong, for the first line of a report. <c>null</c> if the property and the summary say that.</summary>
    internal string? Gist { get; init; }

    /// <summary>When the damage began, if that is known to be earlier than its discovery.</summary>
    internal TimeSpan? Began { get; init; }

    /// <summary>What did not count against the property, for the last line of a report.</summary>
    internal IReadOnlyList<string> Excused { get; init; } = [];

    public static Finding Held(string property, string summary) => new(property, Verdict.Held, summary, []);

    public static Finding Unknown(string property, string summary, params IEnumerable<string> details) =>
        new(property, Verdict.Unknown, summary, [.. details.Take(MaxDetails)]);

    public static Finding Violated(string property, string summary, params IEnumerable<string> details) =>
        new(property, Verdict.Violated, summary, [.. details.Take(MaxDetails)]);
}

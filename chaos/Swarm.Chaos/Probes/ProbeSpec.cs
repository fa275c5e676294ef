namespace Swarm.Chaos.Probes;

/// <summary>A question that is put to the application again and again, and the limits of its answers.</summary>
public sealed record ProbeSpec
{
    /// <summary>A short name for reports, such as "http web/health".</summary>
    public required string Name { get; init; }

    /// <summary>An address with the scheme http. Any status below 400 is a good answer.</summary>
    public Uri? Http { get; init; }

    /// <summary>A host and a port that must accept a connection.</summary>
    public (string Host, int Port)? Tcp { get; init; }

    /// <summary>A command that must exit with status 0.</summary>
    public CommandSpec? Command { get; init; }

    /// <summary>The time from one question to the next. The next one does not wait for an answer.</summary>
    public required TimeSpan Every { get; init; }

    /// <summary>The share of questions that may remain without a good answer, from 0 to 1.</summary>
    public required double Errors { get; init; }

    /// <summary>The longest time without a good answer.</summary>
    public required TimeSpan LongestGap { get; init; }

    /// <summary>The time within which 99 of 100 good answers arrive.</summary>
    public required TimeSpan P99 { get; init; }

    /// <summary>The time after which a question counts as failed.</summary>
    public required TimeSpan Timeout { get; init; }

    /// <summary>The host that the probe addresses, which is normally the name of a service.</summary>
    public string? Host => Http?.Host ?? Tcp?.Host ?? Command?.In;

    /// <summary>The port at that host, or 0 for a command.</summary>
    internal int Port => Http?.Port ?? Tcp?.Port ?? 0;

    /// <summary>Whether <see cref="Errors"/> and <see cref="P99"/> leave out the questions that a fault can force to fail.</summary>
    internal bool ExcusesForced { get; init; }

    /// <summary>The limits that the user did not set. Exceeding one of them gives only a remark.</summary>
    internal ProbeLimit Unset { get; init; }

    /// <summary>The number of open requests at which the probe waits for a response. <c>null</c> if it keeps its rate.</summary>
    internal int? MaxOpen { get; init; }

    /// <summary>The error of a question that reaches <see cref="Timeout"/>.</summary>
    internal string Unanswered => $"no answer within {Timeout.TotalSeconds:0.#} s";

    internal HttpOptions Request { get; init; } = HttpOptions.Get;

    /// <summary>Whether a status from 400 to 499 is a good answer, too.</summary>
    internal bool AcceptsClientErrors { get; init; }

    /// <summary>A text that a good answer contains.</summary>
    internal string? Expect { get; init; }

    /// <summary>The probes of several addresses, of which one must answer. Empty for a single address.</summary>
    internal IReadOnlyList<ProbeSpec> AnyOf { get; init; } = [];

    /// <summary>The error of an answer that claims success, but has the wrong text.</summary>
    internal string Wrong => $"the answer lacks '{Expect}'";

    internal bool Enforces(ProbeLimit limit) => !Unset.HasFlag(limit);

    /// <summary>Returns what is wrong with the text of an answer, or <c>null</c>.</summary>
    internal string? Lack(string answer) => answer.Contains(Expect ?? "", StringComparison.Ordinal) ? null : Wrong;
}

[Flags]
internal enum ProbeLimit
{
    None = 0,
    Errors = 1,
    LongestGap = 2,
    P99 = 4,
    Timeout = 8,
}

/// <summary>A command that questions or judges the application.</summary>
/// <param name="In">The service in whose container it runs. <c>null</c> for this machine, in the stack's networks.</param>
/// <param name="Folder">The working directory on this machine.</param>
public sealed record CommandSpec(IReadOnlyList<string> Arguments, string? In, string Folder)
{
    private static readonly string[] Shell = ["/bin/sh", "-c"];

    /// <summary>Creates a command from a list of arguments, or from a single line for the shell.</summary>
    public static CommandSpec Parse(IReadOnlyList<string> text, string? service, string folder) =>
        new(text is [var line] && line.Contains(' ', StringComparison.Ordinal) ? [.. Shell, line] : text, service, folder);

    public override string ToString() =>
        string.Join(' ', Arguments.Take(Shell.Length).SequenceEqual(Shell) ? Arguments.Skip(2) : Arguments);
}

using System.Text.Json.Serialization;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Reports;

/// <summary>The result of a run. Times are relative to the moment at which the first fault could happen.</summary>
public sealed record RunReport
{
    public const string Interruption = "it was interrupted";
    private const string Completed = "the run was completed";

    internal static Finding Interrupted => Finding.Unknown(Completed, Interruption);
    internal static Finding Stopped => Finding.Unknown(Completed, "it stopped for a finding that later answers did not confirm");

    public required string Scenario { get; init; }
    public required string Story { get; init; }
    public required long Seed { get; init; }

    /// <summary>The command that repeats the run.</summary>
    public required string Command { get; init; }
    public required DateTimeOffset StartedAt { get; init; }
    public required TimeSpan FaultsFrom { get; init; }
    public required TimeSpan FaultsTo { get; init; }
    public required TimeSpan WholeAt { get; init; }
    public required TimeSpan End { get; init; }
    public required IReadOnlyList<Finding> Findings { get; init; }
    public required IReadOnlyList<FaultEvent> Faults { get; init; }
    public required IReadOnlyList<LeaderClaim> Leaders { get; init; }

    /// <summary>The services, data and faults about which the run says nothing, with the reason.</summary>
    public IReadOnlyList<string> Untested { get; init; } = [];

    /// <summary>The failures that did not count against the verdict.</summary>
    public IReadOnlyList<string> Excused { get; init; } = [];

    /// <summary>The finding that has decided the verdict on an application, or <c>null</c>.</summary>
    public Headline? Headline { get; init; }

    /// <summary><c>null</c> unless this is the report of a shard.</summary>
    public ShardPart? Part { get; init; }

    /// <summary>The judgement after each fault of an application.</summary>
    public IReadOnlyList<CycleResult> Cycles { get; init; } = [];

    /// <summary>The probes of the application under test.</summary>
    public IReadOnlyList<ProbeFigures> Probes { get; init; } = [];

    /// <summary>Each run of a team's tests.</summary>
    internal IReadOnlyList<ProbeSample> TestRuns { get; init; } = [];

    /// <summary>The containers of the application, in the order of their starts.</summary>
    public IReadOnlyList<TaskRun> Tasks { get; init; } = [];

    /// <summary>The calls between its services.</summary>
    public IReadOnlyList<ServiceCall> Calls { get; init; } = [];

    public required CallFigures Writes { get; init; }
    public required CallFigures Reads { get; init; }
    public required TimeSpan LongestWriteGap { get; init; }

    /// <summary>All client operations. Written to a separate file.</summary>
    [JsonIgnore]
    public IReadOnlyList<Operation> Operations { get; init; } = [];

    /// <summary>The worst verdict of all findings.</summary>
    public Verdict Verdict => Findings.Max(f => f.Verdict);

    /// <summary>What the run has left out or excused, such as "not tested: nginx (no fault hit it)". <c>null</c> for nothing.</summary>
    [JsonIgnore]
    public string? Gaps =>
        string.Join("; ", Listed("not tested", Untested).Concat(Listed("excused", Excused))) is [_, ..] text ? text : null;

    /// <summary>The first cycle to which a finding with the run's verdict belongs.</summary>
    internal CycleResult? FirstDamaged => Cycles.FirstOrDefault(cycle => cycle.Verdict == Verdict && cycle.Damage is not null);

    /// <summary>The commands that repeat the faults with a finding, and last the one that repeats the run.</summary>
    internal IEnumerable<string> Repeats => Cycles.Select(cycle => cycle.Command).OfType<string>().Union([Command]);

    /// <summary>Returns the report of a run that has no verdict.</summary>
    /// <param name="path">The scenario's file.</param>
    public static RunReport Unfinished(string scenario, long seed, string path, string reason, DateTimeOffset start)
    {
        var lines = reason.Split('\n', StringSplitOptions.TrimEntries);
        return new RunReport
        {
            Scenario = scenario,
            Story = "",
            Seed = seed,
            Command = RepeatCommand.Of(path, seed, []),
            StartedAt = start,
            FaultsFrom = TimeSpan.Zero,
            FaultsTo = TimeSpan.Zero,
            WholeAt = TimeSpan.Zero,
            End = TimeSpan.Zero,
            Findings = [Finding.Unknown(Completed, lines[0], lines.Skip(1))],
            Faults = [],
            Leaders = [],
            Writes = CallFigures.Of([]),
            Reads = CallFigures.Of([]),
            LongestWriteGap = TimeSpan.Zero,
        };
    }

    /// <summary>Adds the findings of cycles that the whole run no longer shows, as when a later fault has repaired the damage.</summary>
    internal RunReport WithWorstCycles()
    {
        var forgotten =
            from cycle in Cycles
            let cause = cycle.Damage?.Cause
            where cause is not null && !Findings.Any(one => one.Property == cause.Property && one.Verdict >= cause.Verdict)
            select cause with
            {
                Summary = $"after fault {cycle.Numbers}: {cause.Summary}",
            };
        return this with { Findings = [.. Findings, .. forgotten] };
    }

    internal RunReport WithFigures() =>
        this with
        {
            Writes = CallFigures.Of(Operations.Where(operation => operation.IsWrite)),
            Reads = CallFigures.Of(Operations.Where(operation => !operation.IsWrite)),
        };

    private static string[] Listed(string heading, IReadOnlyList<string> items) =>
        items.Count == 0 ? [] : [$"{heading}: {string.Join(", ", items)}"];
}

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

    /// <summary>What the verdict does not cover, such as "not tested: nginx (no fault hit it)". <c>null</c> for nothing.</summary>
    [JsonIgnore]
    public string? Gaps => Untested.Count == 0 ? null : "not tested: " + string.Join(", ", Untested);

    /// <summary>The commands that repeat the faults with a finding, and last the one that repeats the run.</summary>
    internal IEnumerable<string> Repeats => Cycles.Select(cycle => cycle.Repeat).OfType<string>().Union([Command]);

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
            where cycle.Cause is { } cause && !Findings.Any(one => one.Property == cause.Property && one.Verdict >= cause.Verdict)
            select cycle.Cause! with
            {
                Summary = $"after fault {cycle.Numbers}: {cycle.Cause!.Summary}",
            };
        return this with { Findings = [.. Findings, .. forgotten] };
    }

    internal RunReport WithFigures() =>
        this with
        {
            Writes = CallFigures.Of(Operations.Where(operation => operation.IsWrite)),
            Reads = CallFigures.Of(Operations.Where(operation => !operation.IsWrite)),
        };
}

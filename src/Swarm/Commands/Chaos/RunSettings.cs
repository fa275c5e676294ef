using Swarm.Api.Client;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;

namespace Swarm.Commands.Chaos;

/// <summary>Options that all commands with chaos runs have.</summary>
/// <param name="Reports">Directory for the reports.</param>
/// <param name="Binary">Binary that the nodes run, or `null` for this program.</param>
/// <param name="Images">Connects to the engine whose images the application may use.</param>
/// <param name="IsLive">Whether containers in use may be broken.</param>
/// <param name="AtOnce">Number of them that may be broken at the same time.</param>
/// <param name="Hosts">Their engines.</param>
internal sealed record RunSettings(
    string Reports,
    string? Lab,
    bool Keep,
    string? Binary,
    ReportFormat Format,
    Func<EngineClient> Images,
    bool IsLive,
    int AtOnce,
    IReadOnlyList<string> Hosts
)
{
    public bool Offline { get; init; }
    public bool Internet { get; init; }
    public FaultChoice Choice { get; init; } = FaultChoice.All;
    public bool FailsFast { get; init; }
    public IReadOnlyList<string> MayExit { get; init; } = [];

    /// <summary>Number of runs for each seed.</summary>
    public int Repeats { get; init; } = 1;

    /// <summary>Number of shards that run side by side.</summary>
    public int Jobs { get; init; } = 1;

    /// <summary>The command with all its flags. `null` if the run writes its own.</summary>
    public RepeatCommand? Repeat { get; init; }

    /// <summary>Returns the report of a run that has no verdict. That of a shard says so when the shards are merged.</summary>
    public RunReport Unfinished(string name, long seed, string path, string reason, FaultChoice choice, TimeProvider time)
    {
        var repeat = Repeat ?? RepeatCommand.OfRun(path, []);
        return RunReport.Unfinished(name, seed, path, reason, time.GetUtcNow()) with
        {
            Command = repeat.For(seed, choice),
            Part = choice.Shard is { } shard ? new ShardPart(shard, repeat.For(seed, choice with { Shard = null })) : null,
        };
    }
}

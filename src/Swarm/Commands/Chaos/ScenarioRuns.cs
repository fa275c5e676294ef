using Swarm.Api.Client;
using Swarm.Chaos;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Live;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Running;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;
using Swarm.Cli.OwnCommands;
using Swarm.Commands.Labs;
using Swarm.Lab;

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
    public int? Only { get; init; }
    public bool FailsFast { get; init; }
    public IReadOnlyList<string> MayExit { get; init; } = [];

    /// <summary>Number of runs for each seed.</summary>
    public int Repeats { get; init; } = 1;

    /// <summary>The command with all its flags. `null` if the run writes its own.</summary>
    public RepeatCommand? Repeat { get; init; }
}

/// <summary>Runs scenarios, and reports to the terminal and to files.</summary>
internal sealed class ScenarioRuns(CliContext cli, RunSettings settings)
{
    /// <summary>Other formats than text are for programs, so everything else is written to the standard error.</summary>
    private TextWriter Progress => settings.Format == ReportFormat.Text ? cli.Out : cli.Error;

    /// <summary>Returns the worst verdict. Runs all seeds, except that it stops after the first if its lab is kept.</summary>
    public Task<Verdict> RunAsync(string path, IReadOnlyList<long> seeds, CancellationToken cancellation) =>
        RunAsync(Load(path, seeds), path, seeds, cancellation);

    public async Task<Verdict> RunAsync(Scenario scenario, string path, IReadOnlyList<long> seeds, CancellationToken cancellation)
    {
        if (settings.FailsFast && scenario.Stack is null)
        {
            throw new CommandException($"{path} has no 'stack', so it is judged only in the end: omit --fail-fast", CliContext.UsageError);
        }

        if (settings.MayExit.Except(scenario.Stack?.Content.Services.Select(service => service.Key) ?? []).FirstOrDefault() is { } unknown)
        {
            throw new CommandException($"--may-exit must name services of the stack, and '{unknown}' is none", CliContext.UsageError);
        }

        scenario = scenario with
        {
            Only = settings.Only,
            FailsFast = scenario.FailsFast || settings.FailsFast,
            Stack = scenario.Stack is { } stack ? stack with { MayExit = [.. stack.MayExit, .. settings.MayExit] } : null,
        };
        CheckConsent(scenario, path);
        await PrepareAsync(scenario, cancellation);
        Withdraw(scenario.Name, seeds.DefaultIfEmpty(scenario.Seed), path, "it has not begun");
        var worst = Verdict.Held;
        var table = new List<string>();
        foreach (var seed in seeds.DefaultIfEmpty(scenario.Seed))
        {
            var (verdict, line) = await RunSeedAsync(scenario, path, seed, cancellation);
            table.Add(line);
            worst = verdict > worst ? verdict : worst;
            if (settings.Keep)
            {
                break;
            }
        }

        if (seeds.Count > 1)
        {
            await Progress.WriteLineAsync();
            table.ForEach(Progress.WriteLine);
        }

        return worst;
    }

    /// <summary>Restarts the command in the user's session if it needs a lab and is not root. Call this before any output.</summary>
    public Task PrepareAsync(Scenario scenario, CancellationToken cancellation) =>
        scenario.Running is null
            ? new LabContext(cli, LabHost.Default(cli.Time)).BecomeRootAsync("swarm chaos", cancellation)
            : Task.CompletedTask;

    /// <summary>Runs a scenario and writes the files of its report, but prints only what <paramref name="say"/> does.</summary>
    /// <param name="path">File that repeats the run.</param>
    /// <exception cref="RunException">The run could not be completed.</exception>
    public async Task<RunReport> RunOnceAsync(Scenario scenario, string path, long seed, Action<string> say, CancellationToken cancellation)
    {
        using var folder = ReportFolder.Claim(settings.Reports, scenario.Name, seed);
        return await RunOnceAsync(scenario, path, seed, folder.Location, say, cancellation);
    }

    private async Task<RunReport> RunOnceAsync(
        Scenario scenario,
        string path,
        long seed,
        string folder,
        Action<string> say,
        CancellationToken cancellation
    )
    {
        // This report stays if the process is killed.
        ReportFiles.Replace(folder, Unfinished(scenario.Name, seed, path, "it has not ended"));
        RunReport? partial = null;
        try
        {
            var running = scenario.Running is null
                ? RunInLabAsync(scenario, path, seed, folder, say, Keep, cancellation)
                : RunLiveAsync(scenario, path, seed, say, cancellation);
            var report = await running;
            ReportFiles.Write(folder, report);
            return report;
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            ReportFiles.Write(folder, partial ?? Unfinished(scenario.Name, seed, path, RunReport.Interruption));
            partial?.Write(settings.Format, cli.Out);
            throw;
        }
        catch (Exception e)
        {
            ReportFiles.Write(folder, Unfinished(scenario.Name, seed, path, e.Message));
            throw;
        }

        void Keep(RunReport seen) => partial = seen;
    }

    /// <summary>Writes the files of a report again, after later runs have replaced them. Returns the path of its page.</summary>
    public string Restore(RunReport report)
    {
        using var folder = ReportFolder.Claim(settings.Reports, report.Scenario, report.Seed);
        ReportFiles.Write(folder.Location, report);
        return folder.Page;
    }

    private Scenario Load(string path, IReadOnlyList<long> seeds)
    {
        try
        {
            return ScenarioReader.Load(path);
        }
        catch (ScenarioException e) when (e.Scenario is var (name, seed))
        {
            Withdraw(name, seeds.DefaultIfEmpty(seed), path, e.Message);
            throw;
        }
    }

    /// <summary>Replaces the reports that earlier runs with these seeds have left.</summary>
    private void Withdraw(string name, IEnumerable<long> seeds, string path, string reason)
    {
        foreach (var seed in seeds.Where(seed => Directory.Exists(ReportFiles.Folder(settings.Reports, name, seed))))
        {
            using var folder = ReportFolder.Claim(settings.Reports, name, seed);
            ReportFiles.Replace(folder.Location, Unfinished(name, seed, path, reason));
        }
    }

    private RunReport Unfinished(string name, long seed, string path, string reason)
    {
        var report = RunReport.Unfinished(name, seed, path, reason, cli.Time.GetUtcNow());
        return report with { Command = settings.Repeat?.For(seed, settings.Only) ?? report.Command };
    }

    private Task<RunReport> RunInLabAsync(
        Scenario scenario,
        string path,
        long seed,
        string folder,
        Action<string> say,
        Action<RunReport> interrupted,
        CancellationToken cancellation
    )
    {
        var run = new ChaosRun(
            scenario,
            seed,
            new RunOptions
            {
                Host = LabHost.Default(cli.Time),
                OwnLab = settings.Lab,
                Sweeper = Environment.ProcessPath,
                Binary = settings.Binary
                    ?? Environment.ProcessPath
                    ?? throw new RunException("cannot determine the path of this program: /proc is not mounted"),
                Keep = settings.Keep,
                Offline = settings.Offline,
                Internet = settings.Internet,
                ScenarioPath = path,
                Images = settings.Images,
                Say = say,
                Repeat = settings.Repeat,
                Interrupted = interrupted,
                Logs = Path.Combine(folder, ReportFiles.Logs),
                Folder = Path.Combine(folder, ReportFiles.Run),
            },
            cli.Time
        );
        return run.RunAsync(cancellation);
    }

    private async Task<RunReport> RunLiveAsync(
        Scenario scenario,
        string path,
        long seed,
        Action<string> say,
        CancellationToken cancellation
    )
    {
        List<EngineClient> engines = [.. settings.Hosts.Select(cli.Connect)];
        try
        {
            var options = new LiveOptions(engines, settings.AtOnce, path, say) { Repeat = settings.Repeat };
            return await new LiveRun(scenario, seed, options, cli.Time).RunAsync(cancellation);
        }
        finally
        {
            engines.ForEach(engine => engine.Dispose());
        }
    }

    /// <summary>Containers in use are broken only on request, and only on engines that the command names.</summary>
    private void CheckConsent(Scenario scenario, string path)
    {
        if (scenario.Running is null)
        {
            if (settings.IsLive)
            {
                throw new CommandException(
                    $"{path} runs in a lab, so there is nothing to allow: omit --yes-break-it",
                    CliContext.UsageError
                );
            }
        }
        else if (!settings.IsLive)
        {
            throw new CommandException($"{path} breaks containers in use: add --yes-break-it if you want that", CliContext.UsageError);
        }
        else if (settings.Hosts.Count == 0)
        {
            throw new CommandException("name the engines whose containers are broken: --host, once for each node", CliContext.UsageError);
        }
        else if (settings.AtOnce < 1)
        {
            throw new CommandException("--at-once must be at least 1", CliContext.UsageError);
        }
    }

    private async Task<(Verdict Verdict, string Line)> RunSeedAsync(
        Scenario scenario,
        string path,
        long seed,
        CancellationToken cancellation
    )
    {
        await Progress.WriteLineAsync($"{scenario.Name}, seed {seed}: {scenario.Story}\n");
        foreach (var fault in FaultPlan.Draw(scenario, seed))
        {
            await Progress.WriteLineAsync("  " + fault);
        }

        await Progress.WriteLineAsync();
        using var folder = ReportFolder.Claim(settings.Reports, scenario.Name, seed);
        try
        {
            var report = await new RepeatedRun(settings.Repeats, folder, Print).RunAsync(() =>
                RunOnceAsync(scenario, path, seed, folder.Location, Print, cancellation)
            );
            report.Write(settings.Format, cli.Out);
            await Progress.WriteLineAsync($"report: {folder.Page}");
            return (
                report.Verdict,
                $"{scenario.Name, -24} seed {seed, -5} {TextReport.Word(report.Verdict)}"
                    + string.Concat(report.Findings.Where(f => f.Verdict != Verdict.Held).Select(f => $"; {f.Property}: {f.Summary}"))
            );
        }
        catch (RunException e)
        {
            await cli.Error.WriteLineAsync(e.Message);
            if (settings.Format != ReportFormat.Text)
            {
                Unfinished(scenario.Name, seed, path, e.Message).Write(settings.Format, cli.Out);
            }

            return (Verdict.Unknown, $"{scenario.Name, -24} seed {seed, -5} could not run: {e.Message}");
        }
    }

    private void Print(string line)
    {
        lock (Progress)
        {
            Progress.WriteLine("  " + line);
        }
    }
}

using Swarm.Chaos;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;
using Swarm.Cli.OwnCommands;
using Swarm.Commands.Labs;
using Swarm.Lab;

namespace Swarm.Commands.Chaos;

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
            Choice = settings.Choice,
            FailsFast = scenario.FailsFast || settings.FailsFast,
            Stack = scenario.Stack is { } stack ? stack with { MayExit = [.. stack.MayExit, .. settings.MayExit] } : null,
        };
        CheckConsent(scenario, path);
        if (settings.Jobs > 1)
        {
            // This refuses a timeline before any lab starts.
            FaultPlan.Draw(scenario with { Choice = scenario.Choice with { Shard = new Shard(1, settings.Jobs) } }, scenario.Seed);
        }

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
        return await new SingleRun(cli, settings, scenario, path, seed, say).RunAsync(folder.Location, cancellation);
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
        var shard = settings.Choice.Shard;
        foreach (var seed in seeds.Where(seed => Directory.Exists(ReportFolder.Of(settings.Reports, name, seed, shard))))
        {
            using var folder = ReportFolder.Claim(settings.Reports, name, seed, shard);
            ReportFiles.Replace(folder.Location, settings.Unfinished(name, seed, path, reason, settings.Choice, cli.Time));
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
        using var folder = ReportFolder.Claim(settings.Reports, scenario.Name, seed, scenario.Choice.Shard);
        var run = new SingleRun(cli, settings, scenario, path, seed, Print);
        try
        {
            var report = await (settings.Jobs > 1 ? InShardsAsync() : InOneLabAsync());
            report.Write(settings.Format, cli.Out);
            await Progress.WriteLineAsync($"report: {folder.Page}");
            return (
                report.Verdict,
                $"{scenario.Name, -24} seed {seed, -5} {TextReport.Word(report.Verdict)}"
                    + string.Concat(report.Findings.Where(f => f.Verdict != Verdict.Held).Select(f => $"; {f.Property}: {f.Summary}"))
            );
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            run.Seen?.Write(settings.Format, cli.Out);
            throw;
        }
        catch (RunException e)
        {
            await cli.Error.WriteLineAsync(e.Message);
            if (settings.Format != ReportFormat.Text)
            {
                run.Unfinished(e.Message).Write(settings.Format, cli.Out);
            }

            return (Verdict.Unknown, $"{scenario.Name, -24} seed {seed, -5} could not run: {e.Message}");
        }

        async Task<RunReport> InOneLabAsync()
        {
            var report = await new RepeatedRun(settings.Repeats, folder, Print).RunAsync(() => run.RunAsync(folder.Location, cancellation));
            return settings.Repeats > 1 ? report : await run.CheckRepeatAsync(report, folder.Location, cancellation);
        }

        async Task<RunReport> InShardsAsync()
        {
            ReportFiles.Replace(folder.Location, run.Unfinished("it has not ended"));
            var merged = await new ParallelShards(cli, settings, scenario, path, seed, Print).RunAsync(cancellation);
            ReportFiles.Write(folder.Location, merged);
            if (cancellation.IsCancellationRequested)
            {
                merged.Write(settings.Format, cli.Out);
                cancellation.ThrowIfCancellationRequested();
            }

            return merged;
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

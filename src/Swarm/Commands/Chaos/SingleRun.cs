using Swarm.Api.Client;
using Swarm.Chaos;
using Swarm.Chaos.Live;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Running;
using Swarm.Chaos.Scenarios;
using Swarm.Cli.OwnCommands;
using Swarm.Lab;

namespace Swarm.Commands.Chaos;

/// <summary>Runs a scenario with one seed, and keeps the files of its report true whenever it ends.</summary>
/// <param name="path">File that repeats the run.</param>
internal sealed class SingleRun(CliContext cli, RunSettings settings, Scenario scenario, string path, long seed, Action<string> say)
{
    /// <summary>What the run has seen so far. It is also set if the run is interrupted.</summary>
    public RunReport? Seen { get; private set; }

    /// <exception cref="RunException">The run could not be completed.</exception>
    public async Task<RunReport> RunAsync(string folder, CancellationToken cancellation)
    {
        // This report stays if the process is killed.
        ReportFiles.Replace(folder, Unfinished("it has not ended"));
        Seen = null;
        try
        {
            var options = Options() with
            {
                Interrupted = partial => Seen = partial,
                Logs = Path.Combine(folder, ReportFiles.Logs),
                Folder = Path.Combine(folder, ReportFiles.Run),
            };
            var running = scenario.Running is null
                ? new ChaosRun(scenario, seed, options, cli.Time).RunAsync(cancellation)
                : RunLiveAsync(cancellation);
            Seen = await running;
            ReportFiles.Write(folder, Seen);
            return Seen;
        }
        catch (Exception e)
        {
            ReportFiles.Write(folder, Seen ?? Unfinished(cancellation.IsCancellationRequested ? RunReport.Interruption : e.Message));
            throw;
        }
    }

    /// <summary>Tries single faults in new labs, and gives the report the shortest repeat line that has broken the application.</summary>
    public async Task<RunReport> CheckRepeatAsync(RunReport report, string folder, CancellationToken cancellation)
    {
        if (!RepeatCheck.IsNeeded(report))
        {
            return report;
        }

        say($"{TextReport.Word(report.Verdict)}: {report.Headline!.Title}");
        var options = Options() with { OwnLab = settings.Keep ? null : settings.Lab, Keep = false, Say = line => say("  " + line) };
        try
        {
            Seen = await new RepeatCheck(report, AloneAsync, say).NarrowAsync();
            ReportFiles.Write(folder, Seen);
            return Seen;
        }
        catch (Exception e) when (e is RunException or LabException && !cancellation.IsCancellationRequested)
        {
            say($"the repeat line keeps all faults, because a single one could not be tried: {e.Message}");
            return report;
        }

        Task<RunReport> AloneAsync(FaultChoice choice) =>
            new ChaosRun(scenario with { Choice = choice, FailsFast = true }, seed, options, cli.Time).RunAsync(cancellation);
    }

    public RunReport Unfinished(string reason) => settings.Unfinished(scenario.Name, seed, path, reason, scenario.Choice, cli.Time);

    private RunOptions Options() =>
        new()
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
        };

    private async Task<RunReport> RunLiveAsync(CancellationToken cancellation)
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
}

using System.Net.Sockets;
using Swarm.Api.Client;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Recovering;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Timeline;

namespace Swarm.Chaos.Live;

/// <summary>Options of a run on engines that are in use.</summary>
/// <param name="AtOnce">The number of containers that may be broken at the same time.</param>
/// <param name="Path">The scenario's file.</param>
/// <param name="Say">Receives progress messages.</param>
public sealed record LiveOptions(IReadOnlyList<EngineClient> Engines, int AtOnce, string Path, Action<string> Say)
{
    /// <summary>The command with all its flags, or <c>null</c>.</summary>
    public RepeatCommand? Repeat { get; init; }
}

/// <summary>
/// Runs a scenario on containers in use. Only those with a label are touched, and all are put right at the end, also after an
/// interruption.
/// </summary>
public sealed class LiveRun(Scenario scenario, long seed, LiveOptions options, TimeProvider time)
{
    /// <summary>The time limit for repairs after an interruption.</summary>
    private static readonly TimeSpan RepairLimit = TimeSpan.FromSeconds(30);
    private readonly LiveContainers _containers = new(options.Engines, scenario.Running!.Names);
    private int _turn;

    /// <exception cref="RunException">There is nothing to break, or it does not work before the first fault.</exception>
    public async Task<RunReport> RunAsync(CancellationToken cancellation)
    {
        var plan = FaultPlan.Draw(scenario, seed);
        var before = await _containers.FindAsync(cancellation);
        if (before.Count == 0)
        {
            throw new RunException(
                $"nothing may be broken: no running container of {string.Join(", ", scenario.Running!.Names)} has the label "
                    + $"{LiveContainers.Label}={LiveContainers.Allowed}"
            );
        }

        List<ProbeRun> probes =
        [
            .. scenario.Running!.Probes.Select(spec => new ProbeRun(
                spec,
                ProbeCatalog.Question(spec, ConnectAsync, CommandAsync, time),
                time
            )),
        ];
        try
        {
            foreach (var probe in probes)
            {
                if (await probe.TryAsync(cancellation) is { } problem)
                {
                    throw new RunException($"{probe.Spec.Name} fails before the first fault: {problem}");
                }
            }

            return await RunAsync(plan, before, probes, cancellation);
        }
        finally
        {
            probes.ForEach(probe => probe.Dispose());
        }
    }

    private async Task<RunReport> RunAsync(
        IReadOnlyList<PlannedFault> plan,
        IReadOnlyList<LiveContainer> before,
        List<ProbeRun> probes,
        CancellationToken cancellation
    )
    {
        await using var asking = new BackgroundWork(
            stop => Task.WhenAll(probes.Select(probe => probe.RunAsync(stop, cancellation))),
            cancellation
        );
        var witnesses = probes.ConvertAll(probe => Witness.Of(probe, scenario.Steady));
        var recovery = new Recovery(witnesses, _ => Task.FromResult<IReadOnlyList<string>>([]), scenario.Steady, time);
        var baseline = await recovery.TakeBaselineAsync(scenario.Converge, cancellation);
        var history = new HistoryRecorder(time);
        var faults = new LiveFaults(_containers, before, options.AtOnce, history, time, options.Say);
        IReadOnlyList<string> broken = [];
        try
        {
            await faults.RunAsync(plan, scenario.Duration, cancellation);
        }
        finally
        {
            // Not cancelled, so that an interrupted run leaves nothing broken.
            using var limit = new CancellationTokenSource(RepairLimit, time);
            broken = await faults.RepairAsync(limit.Token);
            broken.ToList().ForEach(options.Say);
        }

        var faultsTo = history.Now;
        broken = [.. broken, .. await faults.WaitCompleteAsync(scenario.Converge, cancellation)];
        var proof = await recovery.ProveAsync(broken.Count == 0 ? scenario.Converge : TimeSpan.Zero, cancellation);
        broken = [.. broken, .. proof.Problems];
        await asking.StopAsync();

        List<FaultEvent> events = [.. faults.Events.Select(fault => fault with { Recovered = proof.From - history.StartedAt })];
        var stack = new StackEvidence(
            [.. before.GroupBy(c => c.Group).Select(g => new StackService(g.Key, g.Count(), g.All(c => c.HasHealthCheck)))],
            [.. probes.Select(probe => new ProbeHistory(probe.Spec, probe.Answered(baseline, history.StartedAt)))],
            history.Now
        );
        var evidence = new Evidence { Faults = events, Stack = stack };
        const string property = "everything that ran runs again";
        return new RunReport
        {
            Scenario = scenario.Name,
            Story = scenario.Story,
            Seed = seed,
            Command = options.Repeat?.For(seed, scenario.Choice)
                ?? RepeatCommand.Of(
                    options.Path,
                    seed,
                    options.Engines.SelectMany(engine => new[] { "--host", $"{engine.Endpoint}" }).Prepend("--yes-break-it")
                ),
            StartedAt = history.StartedAt,
            FaultsFrom = TimeSpan.Zero,
            FaultsTo = faultsTo,
            WholeAt = history.Now,
            End = history.Now,
            Findings =
            [
                broken.Count == 0
                    ? Finding.Held(property, Plural.Of(before.Count, "container"))
                    : Finding.Violated(property, "some containers did not come back", broken),
                .. probes.Select((_, i) => new ProbeAnswered(i).Check(evidence)),
                FaultsHappened.Check(faults.Events),
            ],
            Faults = events,
            Leaders = [],
            Probes = [.. stack.Probes.Select(probe => ProbeFigures.Of(probe, stack.End))],
            Writes = CallFigures.Of([]),
            Reads = CallFigures.Of([]),
            LongestWriteGap = TimeSpan.Zero,
        };
    }

    private static async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(host, port, cancellation);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<(int Status, string Output)> CommandAsync(CommandSpec command, CancellationToken cancellation)
    {
        if (command.In is null)
        {
            var variables = new Dictionary<string, string> { ["DOCKER_HOST"] = options.Engines[0].Endpoint.Text };
            return await LocalCommand.RunAsync(null, command, variables, cancellation);
        }

        var running = (await _containers.FindAsync(cancellation)).Where(c => c.Group == command.In).ToList();
        if (running.Count == 0)
        {
            throw new IOException($"no container of {command.In} is running");
        }

        var container = running[(int)((uint)Interlocked.Increment(ref _turn) % running.Count)];
        return await container.Engine.ExecAsync(container.Id, command.Arguments, cancellation);
    }
}

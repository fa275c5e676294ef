using Swarm.Chaos;
using Swarm.Chaos.Access;
using Swarm.Chaos.Faults;
using Swarm.EndToEnd.Inventory;
using Swarm.Lab.Nodes;

namespace Swarm.EndToEnd.Year;

/// <param name="Steps">How many commands it types at least. A fault hits one of these.</param>
internal sealed record Procedure(string Name, int Steps, Func<Task> RunAsync);

/// <summary>
/// Types commands, while a fault hits every second procedure. A command must succeed at once unless a fault has hit its procedure. Then
/// the operator waits for the end of the fault, unlocks the managers and types it again.
/// </summary>
internal sealed class Operator(ScriptedLab lab, SeededRandom dice, Action<string> note) : IDisposable
{
    private static readonly string[] Faults = ["kill", "kill-daemon", "power-cut", "pause", "isolate", "one-way", "disk-full", "clock"];

    private int _stepsUntilFault = -1;
    private Task? _fault;

    internal ScriptedLab Lab => lab;

    internal ClusterAccess Cluster { get; } = new(lab.Lab, TimeProvider.System);

    /// <summary>The newest comes first. A manager that was off during a rotation needs an earlier one.</summary>
    internal System.Collections.Concurrent.ConcurrentStack<string> UnlockKeys { get; } = [];

    /// <summary>The nodes that a fault may hit in this procedure.</summary>
    internal List<string> Targets { get; set; } = [];

    /// <summary>How far all clocks are ahead of this machine's.</summary>
    internal TimeSpan Calendar { get; set; }

    internal void Note(string text) => note(text);

    internal async Task PerformAsync(Procedure procedure)
    {
        Note($"-- {procedure.Name}");
        (lab.Manager, Targets, _fault) = (dice.Pick(Cluster.Managers), [.. Cluster.Nodes], null);
        _stepsUntilFault = dice.Chance(0.5) ? dice.Next(procedure.Steps) : -1;
        try
        {
            await procedure.RunAsync();
        }
        finally
        {
            await (_fault ?? Task.CompletedTask);
        }
    }

    /// <param name="done">An error of the repeated command which says that the first attempt has had its effect.</param>
    internal async Task<string> TypeAsync(string command, string? done = null)
    {
        if (_stepsUntilFault-- == 0)
        {
            _fault = StrikeAsync();
        }

        var result = await AttemptAsync(command);
        if (result.ExitCode == 0)
        {
            return result.Output;
        }

        Assert.True(_fault is not null, $"without any fault, {command}: {result}");
        await _fault;
        return await Waiting.UntilAsync(
            $"{command} succeeds after the fault",
            async () =>
            {
                result = await AttemptAsync(command);
                return result.ExitCode == 0 || (done is not null && result.Output.Contains(done)) ? result.Output : null;
            },
            () => $"{result}"
        );
    }

    /// <summary>Runs a command of the lab, which would otherwise race with a fault for the same machine.</summary>
    internal async Task HandleMachinesAsync(string command)
    {
        await (_fault ?? Task.CompletedTask);
        Note(command);
        await lab.RunAsync(command);
        await UnlockAsync();
    }

    /// <summary>Waits until a look at the cluster finds nothing wrong, which it says with <c>null</c>.</summary>
    internal Task UntilAsync(string what, Func<Task<string?>> findFault, int seconds = 90)
    {
        string? seen = null;
        return Waiting.UntilAsync(
            what,
            async () =>
            {
                seen = await findFault();
                return seen is null ? what : null;
            },
            () => $"{seen}",
            seconds
        );
    }

    public void Dispose() => Cluster.Dispose();

    private async Task<ShellResult> AttemptAsync(string command)
    {
        Note($"{lab.Manager}$ {command}");
        var result = await lab.TryAsync(command);
        if (result.ExitCode != 0)
        {
            Note($"   exit {result.ExitCode}: {result.Output}");
        }

        return result;
    }

    private async Task StrikeAsync()
    {
        // Procedures depend on the leader most.
        var (victim, hitsLeader) = (dice.Pick(Targets), dice.Chance(0.5));
        var spec = new FaultSpec
        {
            Kind = dice.Pick(Faults),
            Every = default,
            For = default,
        };
        var (delay, duration) = (TimeSpan.FromSeconds(dice.Between(0, 0.5)), TimeSpan.FromSeconds(dice.Between(0.5, 5)));
        await Task.Delay(delay);
        if (hitsLeader && await Cluster.LeaderAsync(default) is { } leader && Targets.Contains(leader))
        {
            victim = leader;
        }

        var injection = await InjectAsync(spec with { Target = victim });
        Note($"   fault for {duration.TotalSeconds:0.0} s: {injection.What}");
        await Task.Delay(duration);
        await (injection.Undo?.Invoke(default) ?? Task.CompletedTask);
        await UnlockAsync();
    }

    private async Task<Injection> InjectAsync(FaultSpec spec)
    {
        if (spec.Kind != "clock")
        {
            return await FaultCatalog.Of(spec).InjectAsync(new(Cluster, new(), spec, dice), default);
        }

        // The catalog's fault would return to this machine's date.
        var error = TimeSpan.FromMinutes(dice.Pick([-20, 20]));
        await lab.Lab.SetClockAsync([spec.Target!], Calendar + error, default);
        return new($"clock of {spec.Target} off by {error}", token => lab.Lab.SetClockAsync([spec.Target!], Calendar, token));
    }

    private async Task UnlockAsync()
    {
        foreach (var node in Cluster.Managers.Where(node => lab.Lab.Condition(node) == NodeCondition.Running))
        {
            await UntilAsync($"{node} is not locked", async () =>
            {
                if ((await Cluster.Client(node).InfoAsync(LabFixture.Soon())).Swarm?.LocalNodeState != "locked")
                {
                    return null;
                }

                // The command that made the newest key may have been cut off before it printed it.
                var present = string.Join(' ', Cluster.Managers.Select(manager => $"$(on {manager} unlock-key -q 2>/dev/null)"));
                var unlock = $"do echo $key | on {node} unlock && exit; done";
                return $"{await lab.TryAsync($"for key in {string.Join(' ', UnlockKeys)}; {unlock}; for key in {present}; {unlock}")}";
            });
        }
    }
}

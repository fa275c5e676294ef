using System.Collections.Concurrent;
using Swarm.Api.Client;
using Swarm.Chaos;
using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Year;

/// <param name="Steps">How many commands it types at least. A fault hits one of these.</param>
internal sealed record Procedure(string Name, int Steps, Func<Task> RunAsync);

/// <summary>
/// Types commands, while a fault hits every second procedure. A command must succeed at once unless a fault has hit its procedure. Then
/// the operator waits for the end of the fault, unlocks the managers and types it again.
/// </summary>
internal sealed class Operator(ScriptedCluster lab, SeededRandom dice, Action<string> note) : IDisposable
{
    private readonly ConcurrentDictionary<string, EngineClient> _clients = [];
    private readonly HashSet<string> _off = [];
    private int _stepsUntilFault = -1;
    private Task? _fault;

    internal ScriptedCluster Lab => lab;

    internal IReadOnlyList<string> Managers { get; } = ["m1", "m2", "m3"];

    internal IReadOnlyList<string> Workers { get; init; } = [];

    internal List<string> Nodes => [.. Managers, .. Workers];

    /// <summary>Is <c>null</c> in a year without faults.</summary>
    internal Saboteur? Saboteur { get; init; }

    /// <summary>The newest comes first. A manager that was off during a rotation needs an earlier one.</summary>
    internal ConcurrentStack<string> UnlockKeys { get; } = [];

    /// <summary>The nodes that a fault may hit in this procedure.</summary>
    internal List<string> Targets { get; set; } = [];

    /// <summary>How far all clocks are ahead of this machine's.</summary>
    internal TimeSpan Calendar { get; set; }

    internal EngineClient Client(string node) => _clients.GetOrAdd(node, _ => new(EngineEndpoint.Parse(lab.HostOf(node))));

    internal void Note(string text) => note(text);

    internal async Task PerformAsync(Procedure procedure)
    {
        Note($"-- {procedure.Name}");
        (lab.Manager, Targets, _fault) = (dice.Pick(Managers), Nodes, null);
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
        if (_stepsUntilFault-- == 0 && Saboteur is not null)
        {
            _fault = SufferAsync(Saboteur.StrikeAsync(await Saboteur.ChooseVictimAsync(Targets), Calendar));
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

    /// <param name="how">A command of the lab, such as `powercut`.</param>
    internal async Task SwitchOffAsync(string how, params string[] nodes)
    {
        await (_fault ?? Task.CompletedTask);
        _off.UnionWith(nodes);
        await HandleMachinesAsync($"lab {how} {string.Join(' ', nodes)}");
    }

    internal async Task SwitchOnAsync(params string[] nodes)
    {
        await (_fault ?? Task.CompletedTask);
        _off.ExceptWith(nodes);
        await HandleMachinesAsync($"lab restart {string.Join(' ', nodes)}");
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

    public void Dispose() => _clients.Values.ToList().ForEach(client => client.Dispose());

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

    private async Task SufferAsync(Task fault)
    {
        await fault;
        await UnlockAsync();
    }

    private async Task UnlockAsync()
    {
        foreach (var node in Managers.Except(_off))
        {
            await UntilAsync($"{node} is not locked", async () =>
            {
                if ((await Client(node).InfoAsync(LabFixture.Soon())).Swarm?.LocalNodeState != "locked")
                {
                    return null;
                }

                // The command that made the newest key may have been cut off before it printed it.
                var present = string.Join(' ', Managers.Select(manager => $"$(on {manager} unlock-key -q 2>/dev/null)"));
                var unlock = $"do echo $key | on {node} unlock && exit; done";
                return $"{await lab.TryAsync($"for key in {string.Join(' ', UnlockKeys)}; {unlock}; for key in {present}; {unlock}")}";
            });
        }
    }
}

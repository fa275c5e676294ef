using Swarm.Lab.Disks;
using Swarm.Lab.Nodes;

namespace Swarm.Chaos.Faults;

/// <summary>Breaks the nodes that a fault has claimed.</summary>
internal delegate Task<Injection> BreakNodes(FaultContext context, IReadOnlyList<string> nodes, CancellationToken cancellation);

/// <summary>A fault of whole nodes, of their disks or of their clocks.</summary>
/// <param name="Subject">Completes "no ..." if the target has no free node.</param>
internal sealed record NodeFault(string Kind, string Subject, BreakNodes Break) : IFault
{
    private const int DefaultOperations = 50;

    public static IReadOnlyList<NodeFault> All { get; } =
    [
        // All writes survive, synced or not.
        new("kill", "node to kill", async (run, nodes, token) =>
        {
            await run.Lab.KillAsync(nodes, daemonOnly: false, token);
            return Late(run, nodes, $"{Names(nodes)} powered off", end => run.Lab.RestartAsync(nodes, end));
        }),
        new("kill-daemon", "daemon to kill", async (run, nodes, token) =>
        {
            await run.Lab.KillAsync(nodes, daemonOnly: true, token);
            return Late(run, nodes, $"daemon of {Names(nodes)} crashed", end => run.Lab.RestartAsync(nodes, end));
        }),
        // A frozen leader still believes that it leads.
        new("pause", "node to pause", async (run, nodes, token) =>
        {
            await run.Lab.PauseAsync(nodes, token);
            return Late(run, nodes, $"{Names(nodes)} paused", end => run.Lab.ResumeAsync(nodes, end));
        }),
        new("pause-daemon", "daemon to pause", async (run, nodes, token) =>
        {
            await run.Lab.PauseAsync(nodes, token, daemonOnly: true);
            return Late(run, nodes, $"daemon of {Names(nodes)} paused", end => run.Lab.ResumeAsync(nodes, end));
        }) { Usual = Target.Worker },
        new("restart", "node to restart", async (run, nodes, token) =>
        {
            await run.Lab.RestartAsync(nodes, token);
            return Late(run, nodes, $"{Names(nodes)} restarted", null);
        }) { Lasts = false },
        new("disk-full", "disk to fill", FillAsync) { NeedsDisks = true },
        // The nodes restart with working disks that hold the synced data.
        new("disk-break", "disk to break", async (run, nodes, token) =>
        {
            await Task.WhenAll(nodes.Select(node => run.Lab.BreakDiskAsync(node, token)));
            return new Injection($"disk of {Names(nodes)} broken", end => run.Lab.RestartAsync(nodes, end));
        }) { NeedsDisks = true },
        new("disk-slow", "disk to slow down", SlowDownAsync) { NeedsDisks = true, Options = FaultOptions.Operations },
        new("power-cut", "node to cut the power of", async (run, nodes, token) =>
        {
            await run.Lab.PowerCutAsync(nodes, token);
            return new Injection($"power of {Names(nodes)} cut, unsynced writes lost", end => run.Lab.RestartAsync(nodes, end));
        }) { NeedsDisks = true, Usual = Target.Managers },
        new("move", "node to move", MoveAsync) { Lasts = false, Targets = Target.OneNode },
        new("clock", "clock to move", MoveClocksAsync) { NeedsClocks = true, HasAmount = true },
        new("clock-lost", "node to boot", LoseClocksAsync) { NeedsClocks = true },
    ];

    public IReadOnlyList<string> Targets { get; init; } = Target.All;
    public bool Lasts { get; init; } = true;
    public FaultOptions Options { get; init; }
    public bool HasAmount { get; init; }
    public bool NeedsClocks { get; init; }
    public bool NeedsDisks { get; init; }
    public bool NeedsSlowDisks => Options.HasFlag(FaultOptions.Operations);

    /// <summary>The target of a fault that names none.</summary>
    public string Usual { get; init; } = Target.Manager;

    public async Task<Injection> InjectAsync(FaultContext context, CancellationToken cancellation)
    {
        if (await context.ChooseAsync(Usual, cancellation) is not { } nodes)
        {
            return Injection.Skip($"no {Subject}");
        }

        return await Break(context, nodes, cancellation);
    }

    private static string Names(IReadOnlyList<string> nodes) => string.Join(", ", nodes);

    private static Injection Late(FaultContext run, IReadOnlyList<string> nodes, string what, Func<CancellationToken, Task>? undo) =>
        new(what, undo) { OutOfTouch = run.LateWith(nodes) };

    /// <summary>Daemons that exit for lack of space are restarted in the end.</summary>
    private static async Task<Injection> FillAsync(FaultContext run, IReadOnlyList<string> nodes, CancellationToken token)
    {
        await Task.WhenAll(nodes.Select(node => run.Lab.FillDiskAsync(node, token)));
        return new Injection($"disk of {Names(nodes)} full", async end =>
        {
            await Task.WhenAll(nodes.Select(node => run.Lab.FreeDiskAsync(node, end)));
            if (nodes.Where(node => run.Lab.Condition(node) != NodeCondition.Running).ToList() is [_, ..] ended)
            {
                await run.Lab.RestartAsync(ended, end);
            }
        });
    }

    private static async Task<Injection> SlowDownAsync(FaultContext run, IReadOnlyList<string> nodes, CancellationToken token)
    {
        var operations = run.Spec.Amount == 0 ? DefaultOperations : (int)run.Spec.Amount;
        await ThrottleAsync(new DiskSpeed(0, 0, operations), token);
        return Late(run, nodes, $"disk of {Names(nodes)} limited to {operations} operations/s", end => ThrottleAsync(null, end));

        Task ThrottleAsync(DiskSpeed? speed, CancellationToken limit) =>
            Task.WhenAll(nodes.Select(node => run.Lab.ThrottleDiskAsync(node, speed, limit)));
    }

    private static async Task<Injection> MoveAsync(FaultContext run, IReadOnlyList<string> nodes, CancellationToken token) =>
        new($"{nodes[0]} moved to {await run.Lab.MoveAsync(nodes[0], token)}", null);

    private static async Task<Injection> MoveClocksAsync(FaultContext run, IReadOnlyList<string> nodes, CancellationToken token)
    {
        var amount = run.Dice.Between(run.Spec.By.Low, run.Spec.By.High);
        var offset = run.Dice.Chance(0.5) ? amount : -amount;
        await run.Lab.SetClockAsync(nodes, offset, token);
        var what = $"clock of {Names(nodes)} off by {NodeClock.Text(offset)}";
        return new Injection(what, end => run.Lab.SetClockAsync(nodes, TimeSpan.Zero, end)) { OutOfTouch = [] };
    }

    /// <summary>The nodes boot in 1970, and their clocks are corrected while they run.</summary>
    private static async Task<Injection> LoseClocksAsync(FaultContext run, IReadOnlyList<string> nodes, CancellationToken token)
    {
        await run.Lab.KillAsync(nodes, daemonOnly: false, token);
        await run.Lab.SetClockAsync(nodes, DateTimeOffset.UnixEpoch - run.Cluster.Time.GetUtcNow(), token);
        await run.Lab.RestartAsync(nodes, token);
        return Late(run, nodes, $"{Names(nodes)} booted in 1970", end => run.Lab.SetClockAsync(nodes, TimeSpan.Zero, end));
    }
}

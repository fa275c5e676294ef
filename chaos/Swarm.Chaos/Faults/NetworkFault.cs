using Swarm.Lab.Network;

namespace Swarm.Chaos.Faults;

/// <summary>A fault of the network between the nodes. Only one can be active, because healing ends all of them.</summary>
/// <param name="Break">Gets one node if the kind has targets, and otherwise none.</param>
internal sealed record NetworkFault(string Kind, BreakNodes Break) : IFault
{
    public const string Flap = "flap";

    private static readonly string[] WorkerFirst = [Target.Worker, Target.Node, .. Target.OneManager];

    /// <summary>A link flaps too fast for failure detection to notice.</summary>
    private static readonly Span FlapInterval = new(TimeSpan.FromMilliseconds(30), TimeSpan.FromMilliseconds(300));

    public static IReadOnlyList<NetworkFault> All { get; } =
    [
        new("halves", HalveAsync),
        new("isolate", (run, one, token) =>
            CutAsync(run, $"{one[0]} cut off", CutShapes.Between(one, [.. run.Cluster.Nodes.Except(one), .. run.Clients]), token)
        )
        {
            Targets = Target.OneNode,
        },
        new("one-way", (run, one, token) =>
        {
            var others = run.Cluster.Nodes.Except(one);
            return run.Dice.Chance(0.5)
                ? CutAsync(run, $"{one[0]} cannot receive", [.. others.Select(other => (other, one[0]))], token)
                : CutAsync(run, $"{one[0]} cannot send", [.. others.Select(other => (one[0], other))], token);
        }) { Targets = Target.OneNode },
        // Of five managers, each forms a different majority with its two neighbours.
        new("ring", (run, _, token) =>
        {
            var managers = run.Dice.Shuffled(run.Cluster.Managers);
            return CutAsync(run, $"ring of {string.Join(", ", managers)}", CutShapes.Ring(managers), token);
        }),
        new("bridge", (run, _, token) =>
        {
            var managers = run.Dice.Shuffled(run.Cluster.Managers);
            var what = $"{managers[0]} is the only link between the two halves of {string.Join(", ", managers.Skip(1))}";
            return CutAsync(run, what, CutShapes.Bridge(managers), token);
        }),
        new("data-path", async (run, _, token) =>
        {
            var (what, edges) = PathShapes.Data(run.Dice, run.Cluster.Nodes);
            return await CutAsync(run, $"data path cut {what}", edges, token, CutPath.Data) with { OutOfTouch = [] };
        }),
        new("control-path", async (run, one, token) =>
        {
            var (what, edges) = PathShapes.Around(run.Dice, one[0], run.Cluster.Nodes);
            return await CutAsync(run, $"control path cut {what}", edges, token, CutPath.Control) with { OutOfTouch = run.LateWith(one) };
        }) { Targets = WorkerFirst },
        new(Flap, (run, one, token) => Task.FromResult(StartFlapping(run, one, token))) { Targets = WorkerFirst },
        new("loss", async (run, _, token) =>
        {
            await run.Lab.LossAsync(run.Spec.Ratio, [.. run.Cluster.Nodes], token);
            return new Injection($"{run.Spec.Ratio * 100:0} % of packets lost at each end", run.Lab.HealAsync);
        }) { HasRatio = true },
        new("delay", async (run, _, token) =>
        {
            var delay = run.Dice.Between(run.Spec.By.Low, run.Spec.By.High);
            await run.Lab.DelayAsync(delay, token);
            return new Injection($"every packet delayed by {delay.TotalMilliseconds:0} ms", run.Lab.HealAsync);
        }) { HasAmount = true },
    ];

    public IReadOnlyList<string> Targets { get; init; } = [];
    public bool Lasts => true;
    public bool HasRatio { get; init; }
    public bool HasAmount { get; init; }
    public bool NeedsDelays => HasAmount;

    public async Task<Injection> InjectAsync(FaultContext context, CancellationToken cancellation)
    {
        if (!context.TryClaim([Claims.Network]))
        {
            return Injection.Skip("another network fault is active");
        }

        if (Targets.Count == 0)
        {
            return await Break(context, [], cancellation);
        }

        if (await context.ChooseAsync(Targets[0] == Target.Worker ? Target.Worker : Target.Manager, cancellation) is not [var node])
        {
            return Injection.Skip("no link to cut");
        }

        return await Break(context, [node], cancellation);
    }

    private static async Task<Injection> CutAsync(
        FaultContext run,
        string what,
        List<(string From, string To)> edges,
        CancellationToken token,
        CutPath path = CutPath.All
    )
    {
        if (edges.Count == 0)
        {
            return Injection.Skip("no link to cut");
        }

        await run.Lab.CutAsync(edges, token, path);
        return new Injection(what, run.Lab.HealAsync);
    }

    /// <summary>The clients of an application are with the majority.</summary>
    private static Task<Injection> HalveAsync(FaultContext run, IReadOnlyList<string> none, CancellationToken token)
    {
        var managers = run.Dice.Shuffled(run.Cluster.Managers);
        var (one, other) = (managers.Take(managers.Count / 2).ToList(), managers.Skip(managers.Count / 2).ToList());
        foreach (var worker in run.Cluster.Workers)
        {
            (run.Dice.Chance(0.5) ? one : other).Add(worker);
        }

        var what = $"{string.Join(", ", one)} partitioned from {string.Join(", ", other)}";
        return CutAsync(run, what, CutShapes.Between(one, [.. other, .. run.Clients]), token);
    }

    /// <summary>Takes a node's link, or only its data path, down and up repeatedly.</summary>
    private static Injection StartFlapping(FaultContext run, IReadOnlyList<string> one, CancellationToken token)
    {
        var path = run.Dice.Chance(0.5) ? CutPath.All : CutPath.Data;
        var edges = CutShapes.Between(one, [.. run.Cluster.Nodes.Except(one)]);
        var flapping = BackgroundWork.Repeat(FlapAsync, TimeSpan.Zero, run.Cluster.Time, token);
        return new Injection($"{(path == CutPath.All ? "link" : "data path")} of {one[0]} flaps", async end =>
        {
            await flapping.DisposeAsync();
            await run.Lab.HealAsync(end);
        }) { OutOfTouch = path == CutPath.Data ? [] : run.LateWith(one) };

        async Task FlapAsync(CancellationToken stop)
        {
            await run.Lab.CutAsync(edges, stop, path);
            await Task.Delay(run.Dice.Between(FlapInterval.Low, FlapInterval.High), run.Cluster.Time, stop);
            await run.Lab.HealAsync(stop);
            await Task.Delay(run.Dice.Between(FlapInterval.Low, FlapInterval.High), run.Cluster.Time, stop);
        }
    }
}

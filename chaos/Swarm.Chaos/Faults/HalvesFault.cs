namespace Swarm.Chaos.Faults;

/// <summary>Partitions all nodes into two groups that cannot reach each other. Clients are with the majority.</summary>
internal sealed class HalvesFault : CutFault
{
    public override string Kind => "halves";

    protected override Task<(string What, IReadOnlyList<(string From, string To)> Edges)?> ShapeAsync(
        FaultContext context,
        CancellationToken cancellation
    )
    {
        var managers = context.Dice.Shuffled(context.Cluster.Managers);
        var sides = (One: managers.Take(managers.Count / 2).ToList(), Other: managers.Skip(managers.Count / 2).ToList());
        foreach (var worker in context.Cluster.Workers)
        {
            (context.Dice.Chance(0.5) ? sides.One : sides.Other).Add(worker);
        }

        var what = $"{string.Join(", ", sides.One)} partitioned from {string.Join(", ", sides.Other)}";
        return Task.FromResult<(string, IReadOnlyList<(string, string)>)?>(
            (what, CutShapes.Between(sides.One, [.. sides.Other, .. context.Clients]))
        );
    }
}

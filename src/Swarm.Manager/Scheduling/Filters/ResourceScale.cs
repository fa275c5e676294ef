using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Puts a shortage of one resource into figures.</summary>
/// <param name="Step">The amount that figures are rounded to.</param>
/// <param name="Text">Prints a number of steps.</param>
/// <param name="Flag">The flag of `service update` that reserves the resource.</param>
internal sealed record ResourceScale(string Name, Func<Resources, long> AmountIn, long Step, Func<long, string> Text, string Flag)
{
    internal static readonly ResourceScale Cpus = new(
        "CPU",
        resources => resources.NanoCpus,
        1_000_000,
        steps => FormattableString.Invariant($"{steps / 1000.0:0.###}"),
        "--reserve-cpu"
    );

    internal static readonly ResourceScale Memory = new(
        "memory",
        resources => resources.MemoryBytes,
        1 << 20,
        steps => $"{steps}MiB",
        "--reserve-memory"
    )
    {
        LeastSteps = 4,
    };

    /// <summary>The smallest reservation that a service may have.</summary>
    private long LeastSteps { get; init; } = 1;

    /// <summary>Precedes the amount in the value of the flag.</summary>
    private string Prefix { get; init; } = "";

    internal static ResourceScale Generic(string kind)
    {
        return new(kind, Count, 1, steps => $"{steps}", "--generic-resource-add") { Prefix = $"{kind}=" };

        long Count(Resources resources) =>
            resources.Generic.Where(resource => resource.Kind == kind).Sum(resource => resource.NamedValue is null ? resource.Value : 1);
    }

    /// <summary>What is free is rounded down and what is needed up, so that the figures differ, and the remedies are enough.</summary>
    /// <param name="free">Less than the task needs. It is negative on a node that has shrunk.</param>
    internal Lack LackOf(TaskNeeds needs, NodeInfo node, long free)
    {
        var (wanted, freeSteps) = (AmountIn(needs.Reservations), Math.Max(0, free) / Step);
        var shortfall = 1 - (double)free / wanted;
        List<Remedy> remedies = [];
        if (freeSteps >= LeastSteps)
        {
            var lower = Remedy.UpdateService(RemedyKind.LowerReservation, needs.Task, Flag, Prefix + Text(freeSteps));
            remedies.Add(lower with { Shortfall = shortfall });
        }

        if (wanted <= AmountIn(node.Node.Description.Resources))
        {
            var text = $"free {RoundedUp(wanted - free)} of the {Name} that is reserved there";
            remedies.Add(new Remedy(RemedyKind.FreeRoom, text) { Shortfall = shortfall });
        }

        var held = node.Holds.Sum(hold => hold.Room.Reservations is { } room ? AmountIn(room) : 0);
        var forOthers = held > 0 ? $", {RoundedUp(held)} held for other tasks" : "";
        return new($"too little {Name} ({Text(freeSteps)} free, {RoundedUp(wanted)} needed{forOthers})", remedies);
    }

    private string RoundedUp(long amount) => Text((amount - 1) / Step + 1);
}

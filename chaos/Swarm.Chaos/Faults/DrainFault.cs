using Swarm.Chaos.Access;

namespace Swarm.Chaos.Faults;

/// <summary>Drains a node, so that its tasks and their volumes move. Other faults may hit the node meanwhile.</summary>
internal sealed class DrainFault : IFault
{
    public string Kind => "drain";

    public IReadOnlyList<string> Targets => [Target.Node, Target.Worker, .. Target.OneManager];

    public bool Lasts => true;

    public async Task<Injection> InjectAsync(FaultContext context, CancellationToken cancellation)
    {
        if (await context.ChooseAsync(Target.Node, cancellation) is not [var node])
        {
            return Injection.Skip("no node to drain");
        }

        context.ReleaseAll();
        var membership = new Membership(context.Cluster);
        await membership.SetAvailabilityAsync(node, "drain", cancellation);
        return new Injection($"{node} drained", token => membership.SetAvailabilityAsync(node, "active", token)) { OutOfTouch = [] };
    }
}

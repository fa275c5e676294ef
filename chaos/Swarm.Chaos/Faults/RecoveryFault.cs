using Swarm.Chaos.Access;

namespace Swarm.Chaos.Faults;

/// <summary>
/// Takes half of the managers away, and recovers the cluster as `swarm recover` does. The other half has no quorum, but a member of
/// each. So no acknowledged write may be lost.
/// </summary>
internal sealed class RecoveryFault : IFault
{
    public string Kind => "recover";
    public IReadOnlyList<string> Targets => [];
    public bool Lasts => true;

    public async Task<Injection> InjectAsync(FaultContext context, CancellationToken cancellation)
    {
        var (cluster, membership) = (context.Cluster, new Membership(context.Cluster));
        var managers = context.Dice.Shuffled(cluster.Managers).ToList();
        if (managers.Count % 2 != 0)
        {
            return Injection.Skip("only an even number of managers can be recovered without a loss");
        }

        if (!context.OthersAreWhole([]) || !context.TryClaim([.. managers, Claims.Network]))
        {
            return Injection.Skip("a manager is affected by a fault");
        }

        // A fault that has failed to end may have left a manager without its vote, so that the lost half would have a quorum.
        if ((await membership.NodesAsync(cancellation)).Count(node => node.ManagerStatus is not null) != managers.Count)
        {
            return Injection.Skip("a manager has no vote");
        }

        var (lost, remaining) = (managers[..(managers.Count / 2)], managers[(managers.Count / 2)..]);
        var loss = await LoseAsync(context, lost, remaining, cancellation);
        var survivor = await ChooseSurvivorAsync(cluster, remaining, cancellation);
        await cluster.Client(survivor).InitSwarmAsync(new() { ForceNewCluster = true }, cancellation);
        return new Injection($"{loss.What}, cluster recovered on {survivor}", async end =>
        {
            // A manager that has not heard of the recovery would give the lost ones a quorum.
            await WaitDisplacedAsync(membership, remaining.Except([survivor]), end);
            await loss.Undo!(end);
            await WaitDisplacedAsync(membership, lost, end);
            foreach (var node in managers.Except([survivor]))
            {
                await membership.SetRoleAsync((await membership.AskSelfAsync(node, end)).NodeID, "manager", end);
                await membership.WaitManagerAsync(node, end);
            }
        });
    }

    private static async Task<Injection> LoseAsync(
        FaultContext context,
        List<string> lost,
        List<string> remaining,
        CancellationToken cancellation
    )
    {
        if (context.Dice.Chance(0.5))
        {
            await context.Lab.CutAsync(CutShapes.Between(lost, remaining), cancellation);
            return new Injection($"{string.Join(", ", lost)} cut off", context.Lab.HealAsync);
        }

        await context.Lab.KillAsync(lost, daemonOnly: false, cancellation);
        return new Injection($"{string.Join(", ", lost)} powered off", end => context.Lab.RestartAsync(lost, end));
    }

    private static async Task<string> ChooseSurvivorAsync(ClusterAccess cluster, List<string> candidates, CancellationToken cancellation)
    {
        foreach (var node in candidates)
        {
            var report = await cluster.Client(node).InquireAsync(cancellation);
            if (!report.Answers.Any(answer => answer.IsObstacle))
            {
                return node;
            }
        }

        throw new IOException($"a recovery is refused on each of {string.Join(", ", candidates)}");
    }

    private static async Task WaitDisplacedAsync(Membership membership, IEnumerable<string> nodes, CancellationToken cancellation)
    {
        foreach (var node in nodes)
        {
            await membership.UntilAsync(
                $"{node} is no longer a manager",
                async () => !(await membership.AskSelfAsync(node, cancellation)).ControlAvailable,
                cancellation
            );
        }
    }
}

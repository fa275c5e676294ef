using Swarm.Api.Client;
using Swarm.Chaos.Access;

namespace Swarm.Chaos.Faults;

/// <summary>The faults that change what one node is to the cluster.</summary>
internal static class MembershipFaults
{
    private static readonly TimeSpan TransferLimit = TimeSpan.FromSeconds(8);

    public static IReadOnlyList<NodeFault> All { get; } =
    [
        new("drain", "node to drain", DrainAsync) { Usual = Target.Node, Targets = [Target.Node, Target.Worker, .. Target.OneManager] },
        new("transfer", "follower to take over", TransferAsync)
        {
            Usual = Target.Follower,
            Targets = [Target.Follower],
            Lasts = false,
        },
        new("demote", "manager to demote", DemoteAsync) { Targets = Target.OneManager },
        new("rejoin", "manager to remove", RejoinAsync) { Targets = Target.OneManager, Lasts = false },
        new("wipe", "manager to wipe", WipeAsync) { Targets = Target.OneManager },
    ];

    /// <summary>Its tasks and their volumes move. Other faults may hit the node meanwhile.</summary>
    private static async Task<Injection> DrainAsync(FaultContext run, IReadOnlyList<string> nodes, CancellationToken token)
    {
        run.ReleaseAll();
        var (membership, node) = (new Membership(run.Cluster), nodes[0]);
        await membership.SetAvailabilityAsync(node, "drain", token);
        return new Injection($"{node} drained", end => membership.SetAvailabilityAsync(node, "active", end)) { OutOfTouch = [] };
    }

    private static async Task<Injection> TransferAsync(FaultContext run, IReadOnlyList<string> nodes, CancellationToken token)
    {
        using var limit = new CancellationTokenSource(TransferLimit, run.Cluster.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, token);
        try
        {
            await run.Cluster.Client(nodes[0]).TransferLeadershipAsync(nodes[0], both.Token);
            return new Injection($"leadership transferred to {nodes[0]}", null);
        }
        catch (EngineClientException e)
        {
            return Injection.Skip($"leadership transfer to {nodes[0]} failed: {e.Message}");
        }
    }

    private static async Task<Injection> DemoteAsync(FaultContext run, IReadOnlyList<string> nodes, CancellationToken token)
    {
        var (membership, node) = (new Membership(run.Cluster), nodes[0]);
        var id = (await membership.AskSelfAsync(node, token)).NodeID;
        try
        {
            await membership.SetRoleAsync(id, "worker", token);
        }
        catch (EngineClientException e)
        {
            return Injection.Skip($"{node} cannot be demoted: {e.Message}");
        }

        return new Injection($"{node} demoted", async end =>
        {
            await membership.SetRoleAsync(id, "manager", end);
            await membership.WaitManagerAsync(node, end);
        });
    }

    /// <summary>Demotes a manager, removes it from the cluster and joins it again as a new node.</summary>
    private static async Task<Injection> RejoinAsync(FaultContext run, IReadOnlyList<string> nodes, CancellationToken token)
    {
        var (membership, node) = (new Membership(run.Cluster), nodes[0]);
        var id = (await membership.AskSelfAsync(node, token)).NodeID;
        if (await DemoteAsync(run, nodes, token) is { Skipped: true } refusal)
        {
            return refusal;
        }

        await membership.ForgetAsync(id, token, node);
        await run.Cluster.Client(node).LeaveSwarmAsync(force: true, token);
        await membership.JoinAsync(node, token);
        await membership.WaitManagerAsync(node, token);
        return new Injection($"{node} removed and joined again", null);
    }

    /// <summary>Replaces a manager by a new node on an empty disk. The others must be healthy, because they hold the only data.</summary>
    private static async Task<Injection> WipeAsync(FaultContext run, IReadOnlyList<string> nodes, CancellationToken token)
    {
        var (membership, node) = (new Membership(run.Cluster), nodes[0]);
        if (!run.OthersAreWhole(nodes))
        {
            return Injection.Skip($"{node} not wiped: another manager is affected by a fault");
        }

        var id = (await membership.AskSelfAsync(node, token)).NodeID;
        await run.Lab.WipeDiskAsync(node, token);
        return new Injection($"power of {node} cut, disk wiped", async end =>
        {
            await membership.ForgetAsync(id, end, node);
            await run.Lab.RestartAsync(nodes, end);
            await membership.LoadImageAsync(node, end);
            await membership.JoinAsync(node, end);
            await membership.WaitManagerAsync(node, end);
        });
    }
}

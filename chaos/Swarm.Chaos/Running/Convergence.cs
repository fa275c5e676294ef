using Swarm.Api.Wire;
using Swarm.Chaos.Access;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Lab.Nodes;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Running;

/// <summary>
/// Waits until the cluster has recovered from all faults: every node is ready, all managers agree on one leader, and
/// every manager serves reads.
/// </summary>
internal sealed class Convergence(ClusterAccess cluster, HistoryRecorder history)
{
    public const string Property = "the cluster becomes whole again";
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    public async Task<Finding> WaitAsync(TimeSpan limit, CancellationToken cancellation)
    {
        var start = history.Now;
        while (true)
        {
            var problems = await FindProblemsAsync(cancellation);
            var took = history.Now - start;
            if (problems.Count == 0)
            {
                return Finding.Held(Property, $"{took.TotalSeconds:0.0} s after the last fault");
            }

            if (took > limit)
            {
                return Finding.Violated(Property, $"not within {limit.TotalSeconds:0} s", problems);
            }

            await Task.Delay(PollInterval, cluster.Time, cancellation);
        }
    }

    /// <summary>Waits until a write that started after the given time is acknowledged.</summary>
    public async Task<Finding> WaitWritesAsync(TimeSpan since, TimeSpan limit, CancellationToken cancellation)
    {
        const string property = "writes are accepted again";
        var start = history.Now;
        while (true)
        {
            var first = history.Operations().FirstOrDefault(o => o.IsWrite && o.Outcome == Outcome.Ok && o.Invoked >= since);
            if (first is not null)
            {
                return Finding.Held(property, $"{(first.Completed - since).TotalSeconds:0.00} s after the cluster had recovered");
            }

            if (history.Now - start > limit)
            {
                return Finding.Violated(
                    property,
                    $"not within {limit.TotalSeconds:0} s",
                    history.Operations().Where(o => o.Invoked >= since).Select(o => $"{o}: {o.Error}")
                );
            }

            await Task.Delay(PollInterval, cluster.Time, cancellation);
        }
    }

    public async Task<IReadOnlyList<string>> FindProblemsAsync(CancellationToken cancellation)
    {
        var stopped = cluster
            .Nodes.Where(n => cluster.Lab.Condition(n) != NodeCondition.Running)
            .Select(n => $"{n} is not running")
            .ToList();
        if (stopped.Count > 0)
        {
            return stopped;
        }

        var replicas = await cluster.ReplicasAsync(digest: false, cancellation);
        var problems = cluster.Managers.Except(replicas.Select(r => r.Node)).Select(n => $"{n} does not respond as a manager").ToList();
        if (replicas.Count(r => r.State.IsLeader) != 1 || replicas.DistinctBy(r => (r.State.Term, r.State.LeaderID)).Count() != 1)
        {
            problems.AddRange(
                replicas.Select(r =>
                    $"{r.Node} in term {r.State.Term} reports leader "
                    + $"{(r.State.LeaderID.Length > 0 ? r.State.LeaderID : "none")}{(r.State.IsLeader ? " (itself)" : "")}"
                )
            );
        }

        // Reads are linearizable, so a manager that serves one can reach the leader.
        return problems.Count > 0
            ? problems
            : [.. (await Task.WhenAll(cluster.Managers.Select(m => FindProblemsOnAsync(m, cancellation)))).SelectMany(m => m)];
    }

    private async Task<IReadOnlyList<string>> FindProblemsOnAsync(string manager, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(RequestTimeout, cluster.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            var nodes = await cluster.Client(manager).NodesAsync(both.Token);
            return
            [
                .. cluster
                    .Nodes.Where(name => !nodes.Any(n => n.Description?.Hostname == name && IsWhole(n, cluster.Managers.Contains(name))))
                    .Select(name => $"{name} is not ready according to {manager}: {Describe(nodes, name)}"),
            ];
        }
        catch (Exception e) when (ClusterAccess.IsNoAnswer(e) && !cancellation.IsCancellationRequested)
        {
            return [$"{manager} cannot list the nodes: {e.Message}"];
        }
    }

    private static bool IsWhole(Node node, bool manager) =>
        node.Status?.State == "ready"
        && (manager ? node.ManagerStatus?.Reachability == "reachable" && node.Spec?.Role == "manager" : node.Spec?.Role == "worker");

    private static string Describe(IEnumerable<Node> nodes, string name) =>
        string.Join(
            ", ",
            nodes
                .Where(n => n.Description?.Hostname == name)
                .Select(n => $"{n.ID} {n.Spec?.Role} {n.Status?.State} {n.ManagerStatus?.Reachability}")
                .DefaultIfEmpty("not listed")
        );
}

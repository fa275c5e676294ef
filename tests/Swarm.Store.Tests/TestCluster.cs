using Swarm.Store.Consensus;
using Swarm.Store.Replication;

namespace Swarm.Store.Tests;

/// <summary>
/// Several managers' stores on one of the two consensus implementations, with the faults used by the contract tests.
/// </summary>
internal abstract class TestCluster : IAsyncDisposable
{
    /// <summary>With syncs of a second, each split vote costs up to twelve seconds.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    /// <summary>All running nodes.</summary>
    internal abstract IReadOnlyDictionary<string, ReplicatedStore> Up { get; }

    internal ReplicatedStore this[string id] => Up[id];

    /// <summary>Starts a node that waits to be added.</summary>
    internal abstract Task StartEmptyAsync(string id);

    /// <summary>Stops a node abruptly. Its disk is kept.</summary>
    internal abstract Task StopAsync(string id);

    internal abstract Task RestartAsync(string id);

    /// <summary>Cuts all links of the node.</summary>
    internal abstract void Isolate(string id);

    internal abstract void Heal();

    /// <summary>Lets a short time pass, either real or virtual.</summary>
    protected abstract Task StepAsync();

    public abstract ValueTask DisposeAsync();

    internal async Task Until(Func<bool> condition, Func<string>? describe = null)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        while (!condition())
        {
            if (deadline.IsCancellationRequested)
            {
                Assert.Fail($"not in {Timeout.TotalSeconds} s: {(describe ?? Describe)()}");
            }

            await StepAsync();
        }
    }

    internal async Task<T> Run<T>(Task<T> task)
    {
        await Until(() => task.IsCompleted);
        return await task;
    }

    internal async Task Run(Task task)
    {
        await Until(() => task.IsCompleted);
        await task;
    }

    /// <summary>Returns the leader once there is one among the nodes that are not excluded.</summary>
    internal async Task<string> LeaderAsync(params string[] except)
    {
        string? leader = null;
        await Until(() =>
            (
                leader = Up.Where(node => !except.Contains(node.Key) && node.Value.Leadership.IsLeader)
                    .OrderByDescending(node => node.Value.Leadership.Term)
                    .FirstOrDefault()
                    .Key
            )
                is not null
        );
        return leader!;
    }

    /// <summary>Adds the given nodes to the cluster one after another.</summary>
    internal async Task GrowAsync(params string[] ids)
    {
        foreach (var id in ids)
        {
            await StartEmptyAsync(id);
            Assert.True(await AddAsync(id), $"{id} could not be added");
        }

        await Until(() => Up.Values.All(store => store.Consensus.Members.Count == Up.Count && store.Leadership.LeaderId is not null));
    }

    /// <summary>Adds a node. Retries as a joining manager does: on a busy machine, the leader may change or a call may time out.</summary>
    private async Task<bool> AddAsync(string id)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                // An attempt that lost its leader may have added the node all the same.
                var leader = Up[await LeaderAsync()].Consensus;
                var isAdded = await Run(leader.AddMemberAsync(id, CancellationToken.None)) || leader.Members.Any(one => one.NodeId == id);
                if (isAdded || attempt == 10)
                {
                    return isAdded;
                }
            }
            catch (NotLeadingException) when (attempt < 10)
            {
                // Retry with the current leader.
            }
        }
    }

    private string Describe() =>
        string.Join(
            "; ",
            Up.Select(node =>
                $"{node.Key}: {node.Value.Leadership}, index {node.Value.View.Index}, members "
                + $"{string.Join(',', node.Value.Consensus.Members.Select(m => m.NodeId))}"
            )
        );
}

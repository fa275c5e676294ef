using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests;

/// <summary>Drives control loops over an in-memory store, step by step and without threads.</summary>
internal sealed class LoopDriver
{
    private readonly List<(ControlLoop Loop, StoreWatch Watch)> _loops = [];

    internal LoopDriver(Microsoft.Extensions.Time.Testing.FakeTimeProvider time, params ControlLoop[] loops)
    {
        Time = time;
        Store = new MemoryStore(time);
        foreach (var loop in loops)
        {
            var watch = Store.Watch();
            loop.Reset(watch.Start, TimeSpan.Zero);
            _loops.Add((loop, watch));
        }
    }

    internal Microsoft.Extensions.Time.Testing.FakeTimeProvider Time { get; }

    internal MemoryStore Store { get; }

    internal StoreView View => Store.View;

    internal void Write(Func<StoreTransaction, StoreTransaction> change) =>
        Assert.True(Store.CommitAsync(change(new StoreTransaction()), CancellationToken.None).Result.IsCommitted);

    internal void Node(string id, Func<Node, Node>? change = null)
    {
        var old = View.Nodes.Find(id);
        var node = old
            ?? new Node
            {
                Id = id,
                Status = new NodeStatus { State = NodeState.Ready },
                Description = new NodeDescription
                {
                    Resources = new Resources { NanoCpus = 4_000_000_000, MemoryBytes = 1 << 30 },
                },
            };
        node = change?.Invoke(node) ?? node;
        Write(transaction => old is null ? transaction.Create(node) : transaction.Update(node));
    }

    /// <summary>
    /// Simulates the agents: assigned tasks that should run are running, and all others have stopped.
    /// </summary>
    internal void AgentsCatchUp()
    {
        var held = View.Tasks.Where(task => task.Status.State >= TaskState.Assigned && !task.Status.State.IsTerminal());
        foreach (var task in held.Where(task => View.Nodes.Find(task.NodeId)?.Status.State is NodeState.Ready or NodeState.Disconnected))
        {
            var state = task.DesiredState switch
            {
                TaskState.Running => TaskState.Running,
                TaskState.Ready => TaskState.Ready,
                _ => TaskState.Shutdown,
            };
            if (state > task.Status.State)
            {
                Report(task, state);
            }
        }
    }

    internal void Report(SwarmTask task, TaskState state) =>
        Write(transaction => transaction.Update(task with { Status = task.Status with { State = state, Timestamp = Time.GetUtcNow() } }));

    /// <summary>Simulates a change of leader: the loops forget everything and start again from the store.</summary>
    internal void ChangeLeader()
    {
        foreach (var (loop, watch) in _loops)
        {
            while (watch.TryRead() is not null) { }

            loop.Reset(View, Time.GetUtcNow() - Time.Start);
        }
    }

    /// <summary>Runs until no loop has anything left to decide.</summary>
    internal void Settle()
    {
        for (var rounds = 0; rounds < 1000; rounds++)
        {
            if (!Step())
            {
                return;
            }
        }

        Assert.Fail("the loops still make changes after 1000 rounds");
    }

    /// <summary>
    /// Lets each loop decide once, within the limit of a transaction. Returns whether any had something to decide.
    /// </summary>
    internal bool Step()
    {
        var hasChanges = false;
        foreach (var (loop, watch) in _loops)
        {
            while (watch.TryRead() is { } commit)
            {
                loop.Observe(commit);
            }

            var batch = new ChangeBatch(StoreTransaction.MaxChanges);
            loop.Decide(View, batch, View.Now, Time.GetUtcNow() - Time.Start);
            if (!batch.IsEmpty)
            {
                Assert.True(Store.CommitAsync(batch.Transaction, CancellationToken.None).Result.IsCommitted);
                hasChanges = true;
            }
        }

        return hasChanges;
    }
}

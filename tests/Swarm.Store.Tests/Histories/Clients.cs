using System.Text;
using Swarm.Store.Consensus;

namespace Swarm.Store.Tests.Histories;

/// <summary>Writes and reads, and checks what they are told.</summary>
internal sealed class Clients(World world, RaftRules rules)
{
    private readonly HashSet<string> _refused = [];
    private int _values;

    /// <summary>Returns the entry if the write was acknowledged.</summary>
    internal async Task<Entry?> WriteAsync(Manager manager)
    {
        var (value, term) = ($"value {++_values}".PadRight(world.Random.Next(150)), manager.Raft.Leadership.Term);
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(5), world.Time);
        var result = await manager.Raft.ProposeAsync(Encoding.UTF8.GetBytes(value), term, patience.Token);
        if (manager.HasEnded)
        {
            return null;
        }

        world.Record(() => $"{manager.Id}: the write of {value.Trim()} in term {term} ends with {result}");
        world.Count($"writes {result.Status}");
        if (result.Status == ProposeStatus.NotLeader)
        {
            _refused.Add(value);
        }

        if (result.Status != ProposeStatus.Committed)
        {
            return null;
        }

        // The rules have not seen the entry yet if it was appended in this step.
        await world.LaterStepAsync();
        if (rules.Find(result.Index, term) is not { } entry || entry.Text != value)
        {
            world.Violate($"{manager.Id} has acknowledged {value.Trim()} as entry {result.Index} of term {term}, which it is not");
            return null;
        }

        rules.Commit(manager.Id, entry);
        return entry;
    }

    /// <summary>A read sees everything that was committed before it began.</summary>
    internal async Task ReadAsync(Manager manager)
    {
        var committed = rules.Committed;
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(5), world.Time);
        try
        {
            await manager.Raft.ReadBarrierAsync(patience.Token);
        }
        catch (Exception refusal) when (refusal is NoLeaderException or OperationCanceledException || manager.HasEnded)
        {
            world.Count("refused reads");
            return;
        }

        world.Count("reads");
        if (!manager.HasEnded && manager.Raft.Log.AppliedIndex < committed.Index)
        {
            world.Violate($"a read on {manager.Id} sees index {manager.Raft.Log.AppliedIndex}, but began after {committed} was committed");
        }
    }

    /// <summary>A write that was refused never takes effect.</summary>
    internal void CheckRefusals()
    {
        for (var entry = rules.Committed; entry is not null; entry = entry.Previous)
        {
            if (_refused.Contains(entry.Text))
            {
                world.Violate($"the write of {entry.Text.Trim()} was refused, but is the committed {entry}");
            }
        }
    }
}

using Swarm.Model;

namespace Swarm.Manager.Slots;

/// <summary>Knows since when each node reports to this leader without a gap. After one, a task that seems to run may have ended.</summary>
internal sealed class ReportingNodes
{
    private readonly Dictionary<string, DateTimeOffset> _returns = new(StringComparer.Ordinal);

    /// <summary>When this leader first looked at a service.</summary>
    internal DateTimeOffset? TermStart { get; set; }

    internal DateTimeOffset Since(string nodeId) => _returns.GetValueOrDefault(nodeId, TermStart.GetValueOrDefault());

    internal void Observe(Node? before, Node? after)
    {
        if (after is { Status.State: NodeState.Ready } && before is not { Status.State: NodeState.Ready })
        {
            _returns[after.Id] = after.Meta.UpdatedAt;
        }
        else if (after is null && before is not null)
        {
            _returns.Remove(before.Id);
        }
    }
}

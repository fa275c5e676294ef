using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Decides by one criterion whether a node can run a task.</summary>
internal interface INodeFilter
{
    NodeRefusals Refusal { get; }

    /// <summary>Returns whether this filter applies to the task. If not, all nodes pass.</summary>
    bool AppliesTo(TaskNeeds needs);

    bool Accepts(TaskNeeds needs, NodeInfo node);

    /// <summary>Returns Docker's text for <paramref name="nodes"/> nodes rejected by this filter.</summary>
    string Explain(int nodes);

    /// <summary>Returns all that this filter misses on a node that it rejects.</summary>
    IEnumerable<Lack> LacksOf(TaskNeeds needs, NodeInfo node);
}

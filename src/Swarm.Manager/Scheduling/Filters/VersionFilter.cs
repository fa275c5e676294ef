using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Keeps tasks from older nodes, which would mount a project's archive as a file, or open a private port to all.</summary>
internal sealed class VersionFilter : INodeFilter
{
    public bool AppliesTo(TaskNeeds needs) => ProjectLabels.AreIn(needs.Task.Spec);

    public bool Accepts(TaskNeeds needs, NodeInfo node) => node.Node.Description.RunsProjects;

    public string Explain(int nodes) => nodes == 1 ? "1 node needs an upgrade" : $"{nodes} nodes need an upgrade";
}

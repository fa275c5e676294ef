using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>
/// Accepts nodes that have the volume and log drivers of the task. A node that lists no drivers of a kind is assumed to
/// have the usual ones.
/// </summary>
internal sealed class PluginFilter : INodeFilter
{
    public NodeRefusals Refusal => NodeRefusals.Plugin;

    public bool AppliesTo(TaskNeeds needs) => !needs.Drivers.IsEmpty;

    public bool Accepts(TaskNeeds needs, NodeInfo node)
    {
        foreach (var (kind, name) in needs.Drivers)
        {
            if (!Has(node.Node, kind, name))
            {
                return false;
            }
        }

        return true;
    }

    public string Explain(int nodes) => nodes == 1 ? "missing plugin on 1 node" : $"missing plugin on {nodes} nodes";

    public IEnumerable<Lack> LacksOf(TaskNeeds needs, NodeInfo node) =>
        from driver in needs.Drivers.Distinct()
        where !Has(node.Node, driver.Kind, driver.Name)
        let kind = driver.Kind.ToLowerInvariant()
        let remedy = new Remedy(RemedyKind.ChangeSoftware, $"replace {driver.Name} with a {kind} driver that the node has")
        select new Lack($"no {kind} driver {driver.Name}", [remedy]);

    private static bool Has(Node node, string kind, string name)
    {
        var any = false;
        foreach (var plugin in node.Description.Plugins)
        {
            if (plugin.Type == kind)
            {
                any = true;
                if (plugin.Name == name || plugin.Name == $"{name}:latest")
                {
                    return true;
                }
            }
        }

        return !any;
    }
}

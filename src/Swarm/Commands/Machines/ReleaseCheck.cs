using Swarm.Model;
using Node = Swarm.Api.Wire.Node;

namespace Swarm.Commands.Machines;

/// <summary>Keeps `machine init` from putting this release beside one that it refuses.</summary>
internal static class ReleaseCheck
{
    /// <summary>Returns why the cluster must stay as it is, or <c>null</c>.</summary>
    internal static string? RefusalOfCluster(IReadOnlyList<Node> nodes, bool upgrades)
    {
        // The data of every release opens, and a single node meets no other.
        if (upgrades && nodes.Count == 1)
        {
            return null;
        }

        var reasons =
            from node in nodes.Where(TakesPart)
            where node.Description?.Engine?.EngineVersion is [_, ..]
            select ClusterLevel.RefusalOf($"node {node.Description!.Hostname}", node.Description.Engine!.EngineVersion!);
        return reasons.OfType<string>().FirstOrDefault() is { } reason
            ? $"{reason}. Nothing was changed. First upgrade all nodes with the client and the package of {ClusterLevel.OldestVersion}, "
                + "or stop the daemons of all nodes and install this release by hand"
            : null;
    }

    /// <summary>Returns why a server may not join with the version that it has, or <c>null</c>.</summary>
    internal static string? RefusalOfNewcomer(string server, string version) =>
        ClusterLevel.RefusalOf(server, version) is { } reason ? $"{reason}. Nothing was changed. Add --upgrade" : null;

    /// <summary>A worker without a session is refused when it asks for one, and can be upgraded. A manager has a vote even so.</summary>
    private static bool TakesPart(Node node) => node.Status?.State is not ("down" or "unknown") || node.ManagerStatus is not null;
}

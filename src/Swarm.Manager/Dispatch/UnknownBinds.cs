using System.Collections.Immutable;
using Swarm.Manager.Scheduling;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Makes a node the home of the bind mounts of its unknown tasks, so that their services return there after a recovery.</summary>
internal static class UnknownBinds
{
    private const int MaxLength = 4096;

    /// <summary>Returns the entries to add to <see cref="Node.BindData"/>. A worker chooses them, so it cannot take another's.</summary>
    internal static List<string> NewKeys(StoreView view, string nodeId, ImmutableArray<UnknownBind> reported)
    {
        if (reported.IsDefaultOrEmpty || view.Cluster is not { Recoveries: > 0 } || view.Nodes.Find(nodeId) is not { } node)
        {
            return [];
        }

        var keys =
            from bind in reported
            where bind is { Service.Length: > 0 and <= MaxLength, Source.Length: > 0 and <= MaxLength }
            where !bind.Service.AsSpan().ContainsAny('.', ':')
            select BindHome.KeyOf(new SwarmTask { ServiceName = bind.Service, Slot = bind.Slot }, bind.Source);
        return [.. keys.Except(view.Nodes.SelectMany(one => one.BindData)).Take(BindHomeLoop.MaxPerNode - node.BindData.Length)];
    }
}

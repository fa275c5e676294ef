using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Agent;

/// <summary>What a node has seen for itself: its own tasks that have ended, and other nodes that do not answer.</summary>
internal sealed record DeadEndpoints(ImmutableHashSet<string> Tasks, ImmutableHashSet<string> Nodes)
{
    internal static readonly DeadEndpoints None = new([], []);

    /// <summary>The nodes that are down, and whose tasks do not answer either.</summary>
    internal ImmutableHashSet<NetworkMember> Unreachable { get; init; } = [];

    /// <summary>
    /// Returns the table without these endpoints, and with those that an earlier call took out. As with a leader, a service keeps its
    /// silent endpoints if it has no other, unless they are unreachable.
    /// </summary>
    internal NetworkTable ApplyTo(NetworkTable table)
    {
        var listed = table.Endpoints.Where(one => one.Value.IsServing || one.Value.IsAvoided);
        var served = listed
            .Where(one => !Tasks.Contains(one.Key) && !Nodes.Contains(one.Value.NodeId))
            .Select(one => one.Value.ServiceId)
            .ToHashSet();
        var endpoints = table.Endpoints;
        foreach (var (id, endpoint) in table.Endpoints.Where(one => one.Value.ServiceId.Length > 0))
        {
            var isListed = endpoint.IsServing || endpoint.IsAvoided;
            var isUnreachable = endpoint.IsSilent && Unreachable.Contains(new(table.Network.Id, endpoint.NodeId));
            var isDead = isUnreachable || Tasks.Contains(id) || (Nodes.Contains(endpoint.NodeId) && served.Contains(endpoint.ServiceId));
            var (isServing, isAvoided) = (isListed && !isDead, isListed && isDead);
            if (isAvoided != endpoint.IsAvoided || isUnreachable != endpoint.IsUnreachable)
            {
                endpoints = endpoints.SetItem(
                    id,
                    endpoint with
                    {
                        IsServing = isServing,
                        IsAvoided = isAvoided,
                        IsUnreachable = isUnreachable,
                    }
                );
            }
        }

        return endpoints == table.Endpoints ? table : table with { Endpoints = endpoints };
    }
}

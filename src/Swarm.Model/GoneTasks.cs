namespace Swarm.Model;

/// <summary>
/// Reads from a network's table which tasks are gone, so that their connections must end. The sockets of containers, the published ports
/// and the proxy all follow this. A task is gone when it has left the table, is replaced, or cannot be reached from this node. One that
/// the nodes do not probe is also gone when its node is lost.
/// </summary>
public static class GoneTasks
{
    /// <summary>How long a node is down before the leader declares it lost.</summary>
    public static readonly TimeSpan LossTime = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns the endpoints, as they were before, that have a new reason to be gone. A replaced task that was only cut off may connect
    /// again, so the loss of its node counts once more.
    /// </summary>
    /// <param name="nodeId">The node that asks.</param>
    public static IEnumerable<KeyValuePair<string, NetworkEndpoint>> Between(NetworkTable before, NetworkTable now, string nodeId)
    {
        if (before.Endpoints == now.Endpoints && before.Peers == now.Peers)
        {
            return [];
        }

        var (wereLost, areLost) = (LostNodes(before, nodeId), LostNodes(now, nodeId));
        return before.Endpoints.Where(old =>
            now.Endpoints.GetValueOrDefault(old.Key) switch
            {
                null => !old.Value.KeepsConnections,
                { KeepsConnections: true } => false,
                { IsSilent: true } endpoint => endpoint.IsUnreachable && !old.Value.IsUnreachable,
                var endpoint when old.Value.KeepsConnections => endpoint.IsReplaced || areLost.Contains(endpoint.NodeId),
                { IsReplaced: true } when !old.Value.IsReplaced => true,
                var endpoint => areLost.Contains(endpoint.NodeId) && !wereLost.Contains(endpoint.NodeId),
            }
        );
    }

    /// <summary>Returns whether the node has come back from being down. Others may have aborted their connections to its tasks.</summary>
    public static bool HasReturned(NetworkTable before, NetworkTable now, string nodeId) =>
        ReturnOf(now, nodeId) is { } returnedAt && returnedAt != ReturnOf(before, nodeId);

    /// <summary>
    /// A node that was down itself may have been cut off together with the other one. So it accepts only a loss that the leader has
    /// declared a full <see cref="LossTime"/> after its own return.
    /// </summary>
    private static HashSet<string> LostNodes(NetworkTable table, string nodeId)
    {
        var earliest = ReturnOf(table, nodeId) + LossTime ?? DateTimeOffset.MinValue;
        return [.. table.Peers.Where(peer => peer.Value.LostAt >= earliest).Select(peer => peer.Key)];
    }

    private static DateTimeOffset? ReturnOf(NetworkTable table, string nodeId) => table.Peers.GetValueOrDefault(nodeId)?.ReturnedAt;
}

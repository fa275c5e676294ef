using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Agent;

/// <summary>The HTTP proxy of a node, as the agent drives it.</summary>
public interface INodeProxy
{
    /// <summary>Takes a new configuration. Must be fast, because the session waits for it.</summary>
    void Configure(ProxyConfiguration configuration);

    /// <summary>
    /// Waits for the requests to tasks that no longer serve in the applied networks, for a limited time. The agent acknowledges the
    /// networks afterwards, which lets these tasks stop.
    /// </summary>
    Task DrainAsync(CancellationToken cancellation);

    /// <summary>Follows the networks that were just applied, and so ends the requests to tasks that are gone. Must be fast.</summary>
    void FollowNetworks();

    /// <summary>The tasks that no longer serve, but still have requests.</summary>
    ImmutableArray<string> BusyTasks { get; }

    /// <inheritdoc cref="NodeStatus.HasLeftFront"/>
    bool HasLeftFront { get; }

    /// <summary>Returns the hosts that have had a visitor and no valid certificate since the last call.</summary>
    ImmutableArray<string> TakeUncertifiedHosts();
}

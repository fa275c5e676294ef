using Swarm.Store.Consensus.Raft;

namespace Swarm.Daemon.State;

/// <summary>Startup options for a node that is already in a cluster, for when this node or the managers have moved.</summary>
/// <param name="AdvertiseAddress">
/// New address[:port] or interface[:port] of this node. `null` keeps the current one if the machine still has it.
/// </param>
/// <param name="Peers">Possible current addresses of managers, as host:port.</param>
/// <param name="DefaultAdvertise">
/// Address advertised by a node that listens on all addresses and has no explicit one. Empty for its only address.
/// </param>
internal sealed record RestartHints(string? AdvertiseAddress, IReadOnlyList<string> Peers, string DefaultAdvertise = "")
{
    /// <summary>Raft ticks of this manager. 0 uses the cluster's setting.</summary>
    internal RaftTicks Ticks { get; init; }

    /// <summary>Returns the requested address, or the default if the node listens on all addresses and none was requested.</summary>
    internal string AddressOrDefault(string requested, System.Net.IPEndPoint listen) =>
        requested.Length == 0 && (listen.Address.Equals(System.Net.IPAddress.Any) || listen.Address.Equals(System.Net.IPAddress.IPv6Any))
            ? DefaultAdvertise
            : requested;
}

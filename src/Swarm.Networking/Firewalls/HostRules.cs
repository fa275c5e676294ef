using Swarm.Networking.Nftables;

namespace Swarm.Networking.Firewalls;

/// <summary>What the ports of containers and those of services share in the host's namespace.</summary>
internal sealed record HostRules(HostTables Tables, FirewallGate Gate, Forwarding Forwarding);

using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Hosting;
using Swarm.Security;

namespace Swarm.Daemon.Membership;

/// <summary>What a node knows about its managers without a replica of the store.</summary>
internal static class KnownManagers
{
    /// <param name="directory">The node's cluster directory.</param>
    internal static PeerAddressBook Read(string directory)
    {
        try
        {
            return new PeerAddressBook(new NodeDirectory(directory));
        }
        catch (MessagePack.MessagePackSerializationException e)
        {
            throw new InvalidDataException($"{directory}/managers is damaged, and that of any other node can replace it", e);
        }
    }

    /// <summary>
    /// Checks a caller on a worker. Its session names the current managers, so a certificate from before a demotion is void.
    /// </summary>
    internal static NodeStanding StandingOf(PeerAddressBook managers, NodeIdentity caller)
    {
        if (managers.IsRemoved(caller.NodeId))
        {
            return NodeStanding.Removed;
        }

        return caller.Role == NodeRole.Manager && !managers.Addresses.ContainsKey(caller.NodeId) ? NodeStanding.Demoted : NodeStanding.Good;
    }
}

using System.Collections.Immutable;
using System.Net;
using Swarm.Images;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Networks;

/// <summary>
/// Attaches standalone containers of this node to cluster networks. The leader assigns the addresses, so this fails
/// while no manager responds.
/// </summary>
internal interface IClusterNetworks
{
    /// <summary>
    /// Finds a network by name, ID or ID prefix. Returns `null` if the cluster has none, or this node is not in a cluster.
    /// </summary>
    /// <exception cref="EngineException">No manager responds.</exception>
    Task<Network?> FindAsync(string network, CancellationToken cancellation);

    /// <summary>
    /// Attaches a container to an attachable network. Completes when the attachment is in the store and this node has
    /// set up its part of the network (<see cref="Agent.INodeNetworks.Tables"/> has the endpoint). Repeating the call
    /// returns the existing attachment.
    /// </summary>
    /// <param name="requested">Requested addresses, at most one per family. Empty for any.</param>
    /// <param name="names">DNS names on the network. The first is the container's own name.</param>
    /// <param name="assigned">Gets each attachment that the leader assigns, before this node has set it up.</param>
    /// <returns>`null` if the cluster has no such network, or this node is not in a cluster.</returns>
    /// <exception cref="EngineException">
    /// 403: the network is not attachable. 400 or 409: the requested addresses are not available. 500 or 503: no manager responds.
    /// </exception>
    Task<AttachedNetwork?> AttachAsync(
        string containerId,
        string network,
        ImmutableArray<IPAddress> requested,
        ImmutableArray<string> names,
        Action<AttachedNetwork> assigned,
        CancellationToken cancellation
    );

    /// <summary>
    /// Publishes the attachment's new <see cref="ContainerAttachment.Names"/>. Completes when this node resolves them, or
    /// after a short timeout; a later session then reports them to the managers.
    /// </summary>
    Task RenameAsync(ContainerAttachment attachment, CancellationToken cancellation);

    /// <summary>
    /// Releases the attachment, if there is one. Without a manager, it is removed on this node, and the next session reports it.
    /// </summary>
    Task DetachAsync(string containerId, string networkId, CancellationToken cancellation);
}

/// <summary>A container's attachment to a cluster network.</summary>
/// <param name="TaskId">Key of the attachment in <see cref="NetworkTable.Endpoints"/>.</param>
/// <param name="Attachment">Addresses in CIDR notation, and names.</param>
internal sealed record AttachedNetwork(string TaskId, Network Network, NetworkAttachment Attachment);

using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent;

/// <summary>
/// Creates the cluster's networks on a node: in the kernel in production, as scripted in the simulator.
/// </summary>
public interface INodeNetworks
{
    /// <summary>
    /// Brings the cluster's networks on the node in line with <paramref name="tables"/> (by network id) and removes all
    /// others. Completes once the kernel and the name tables are up to date. Idempotent; calls do not overlap, and each
    /// receives the complete state.
    /// </summary>
    /// <param name="nodeId">This node's id, which identifies its own entries in the tables.</param>
    /// <exception cref="NetworksIncompleteException">Only some networks failed.</exception>
    Task ApplyAsync(string nodeId, ImmutableDictionary<string, NetworkTable> tables, CancellationToken cancellation);

    /// <summary>
    /// The tables applied on this node, by network id, including those from before a restart of the daemon.
    /// </summary>
    ImmutableDictionary<string, NetworkTable> Tables { get; }

    /// <summary>
    /// Requested networks that this node cannot create in its current configuration, with the reason, by network id.
    /// </summary>
    ImmutableDictionary<string, string> Unsupported { get; }

    /// <summary>
    /// The networks whose last attempt failed, with the reason, by network id. One that its containers still use after a restart of the
    /// daemon is also in <see cref="Tables"/>.
    /// </summary>
    ImmutableDictionary<string, string> Failed { get; }

    /// <summary>
    /// Returns the differences between the network's table and the state of the kernel and names, one line each.
    /// </summary>
    Task<ImmutableArray<string>> GetDifferencesAsync(string networkId, CancellationToken cancellation);

    /// <summary>
    /// The network attachments of this node's standalone containers that are still in use. They are reported when a
    /// session begins, and the managers release all others of the node.
    /// </summary>
    ImmutableArray<ContainerAttachment> Attachments { get; }
}

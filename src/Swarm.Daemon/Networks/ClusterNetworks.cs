using System.Collections.Immutable;
using System.Net;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Networks;

/// <summary>
/// Forwards requests to the current cluster membership. The engine exists before this node joins a cluster and after it leaves.
/// </summary>
internal sealed class ClusterNetworks : IClusterNetworks
{
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IClusterNetworks? _member;

    /// <summary>Set while this node is part of a cluster.</summary>
    internal IClusterNetworks? Member
    {
        get => _member;
        set => _member = value;
    }

    /// <summary>
    /// Signals that this node has resumed its cluster membership, if it had one. Containers that start with the daemon
    /// wait for this, because they may be on cluster networks.
    /// </summary>
    internal void SetReady() => _ready.TrySetResult();

    /// <inheritdoc/>
    public async Task<Network?> FindAsync(string network, CancellationToken cancellation) =>
        await MemberAsync(cancellation) is { } member ? await member.FindAsync(network, cancellation) : null;

    /// <inheritdoc/>
    public async Task<AttachedNetwork?> AttachAsync(
        string containerId,
        string network,
        ImmutableArray<IPAddress> requested,
        ImmutableArray<string> names,
        Action<AttachedNetwork> assigned,
        CancellationToken cancellation
    )
    {
        if (await MemberAsync(cancellation) is not { } member)
        {
            return null;
        }

        return await member.AttachAsync(containerId, network, requested, names, assigned, cancellation);
    }

    /// <inheritdoc/>
    public Task DetachAsync(string containerId, string networkId, CancellationToken cancellation) =>
        _member?.DetachAsync(containerId, networkId, cancellation) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public Task RenameAsync(ContainerAttachment attachment, CancellationToken cancellation) =>
        _member?.RenameAsync(attachment, cancellation) ?? Task.CompletedTask;

    private async Task<IClusterNetworks?> MemberAsync(CancellationToken cancellation)
    {
        await _ready.Task.WaitAsync(cancellation);
        return _member;
    }
}

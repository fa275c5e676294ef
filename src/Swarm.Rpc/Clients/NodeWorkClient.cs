using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Membership;
using Swarm.Rpc.Wire;
using Swarm.Rpc.Work;

namespace Swarm.Rpc.Clients;

/// <summary>A manager's client for the <see cref="INodeWork"/> service of all nodes.</summary>
public sealed class NodeWorkClient(RpcChannels channels) : INodeWorkClient
{
    /// <inheritdoc/>
    public IAsyncEnumerable<LogBatch> LogsAsync(string address, string nodeId, TaskLogRequest request, CancellationToken cancellation) =>
        channels.StreamAsync(address, RpcMethods.TaskLogs, request, RpcLimits.CallTimeout, cancellation, nodeId);

    /// <inheritdoc/>
    public IAsyncEnumerable<ExecOutput> ExecAsync(
        string address,
        string nodeId,
        IAsyncEnumerable<ExecInput> input,
        CancellationToken cancellation
    ) => channels.DuplexAsync(address, RpcMethods.Exec, input, RpcLimits.CallTimeout, nodeId, cancellation);

    /// <inheritdoc/>
    public IAsyncEnumerable<NetworkState> NetworksAsync(
        string address,
        string nodeId,
        NetworkStateRequest request,
        CancellationToken cancellation
    ) => channels.StreamAsync(address, RpcMethods.Networks, request, RpcLimits.CallTimeout, cancellation, nodeId);

    /// <inheritdoc/>
    public Task<EncryptionTrialResponse> TryEncryptionAsync(
        string address,
        string nodeId,
        EncryptionTrialRequest request,
        CancellationToken cancellation
    ) => channels.CallNodeAsync(address, nodeId, RpcMethods.TryEncryption, request, RpcLimits.CheckupTimeout, cancellation);

    public Task<CheckupResponse> CheckupAsync(string address, string nodeId, CheckupRequest request, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, RpcMethods.Checkup, request, RpcLimits.CheckupTimeout, cancellation);

    /// <inheritdoc/>
    public Task<bool> IsLockedAsync(string address, string nodeId, CancellationToken cancellation) =>
        LockNotice.IsAtAsync(address, nodeId, cancellation);

    /// <inheritdoc/>
    public Task<AuditResponse> AuditAsync(string address, string nodeId, AuditQuery query, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, RpcMethods.Audit, query, RpcLimits.CheckupTimeout, cancellation);

    /// <inheritdoc/>
    public Task<FindImageResponse> FindImageAsync(
        string address,
        string nodeId,
        FindImageRequest request,
        CancellationToken cancellation
    ) => channels.CallNodeAsync(address, nodeId, RpcMethods.FindImage, request, RpcLimits.CallTimeout, cancellation);

    /// <inheritdoc/>
    public Task<PruneNodeResponse> PruneAsync(string address, string nodeId, PruneNodeRequest request, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, RpcMethods.PruneNode, request, RpcLimits.PruneTimeout, cancellation);

    /// <inheritdoc/>
    public Task<FloatingResponse> FloatingAsync(string address, string nodeId, FloatingRequest request, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, RpcMethods.Floating, request, RpcLimits.CallTimeout, cancellation);

    /// <inheritdoc/>
    public Task<NodeLoad> LoadAsync(string address, string nodeId, NodeLoadRequest request, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, RpcMethods.NodeLoad, request, RpcLimits.CallTimeout, cancellation);

    /// <summary>
    /// Sends this manager's address to a node that may have lost the managers, and returns those that it knows.
    /// </summary>
    /// <param name="address">The node's host:port.</param>
    /// <param name="ownAddress">The host:port at which this manager is reachable.</param>
    /// <returns>The managers that the node knows.</returns>
    /// <exception cref="RpcFault">
    /// <see cref="RpcStatus.Unavailable"/>: the node does not respond at the address.
    /// </exception>
    public async Task<ImmutableArray<ManagerAddress>> MeetAsync(
        string address,
        string nodeId,
        string ownAddress,
        CancellationToken cancellation
    ) =>
        (
            await channels.CallNodeAsync(
                address,
                nodeId,
                RpcMethods.Meet,
                new MeetRequest { Address = ownAddress },
                RpcLimits.CallTimeout,
                cancellation
            )
        ).Managers;

    /// <inheritdoc/>
    public Task<MountSources> PathsAsync(string address, string nodeId, MountSourcesRequest request, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, RpcMethods.Paths, request, RpcLimits.CallTimeout, cancellation);

    /// <inheritdoc/>
    public IAsyncEnumerable<ArchiveOutput> ArchiveAsync(
        string address,
        string nodeId,
        IAsyncEnumerable<ArchiveInput> input,
        CancellationToken cancellation
    ) => channels.DuplexAsync(address, RpcMethods.Archive, input, RpcLimits.CallTimeout, nodeId, cancellation);
}

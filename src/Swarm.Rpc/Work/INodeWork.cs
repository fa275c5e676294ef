using Swarm.Model;
using Swarm.Security;

namespace Swarm.Rpc.Work;

/// <summary>
/// Operations that managers request from nodes, mostly on the tasks that run there. All nodes offer them, but only to
/// managers.
/// </summary>
public interface INodeWork
{
    /// <summary>
    /// Returns the log of a task on this node, oldest line first. When following, it ends after the task's container
    /// has exited.
    /// </summary>
    /// <exception cref="RpcFault">
    /// <see cref="RpcStatus.NotFound"/>: the node has no such task; <see cref="RpcStatus.FailedPrecondition"/>: its log
    /// cannot be read.
    /// </exception>
    IAsyncEnumerable<LogBatch> LogsAsync(NodeIdentity caller, TaskLogRequest request, CancellationToken cancellation);

    /// <summary>Runs a command in a task's container. The first input contains the command.</summary>
    /// <exception cref="RpcFault">As for <see cref="LogsAsync"/>, or the command cannot be run.</exception>
    IAsyncEnumerable<ExecOutput> ExecAsync(NodeIdentity caller, IAsyncEnumerable<ExecInput> input, CancellationToken cancellation);

    /// <summary>Describes, reads or writes files in a task's container.</summary>
    IAsyncEnumerable<ArchiveOutput> ArchiveAsync(NodeIdentity caller, IAsyncEnumerable<ArchiveInput> input, CancellationToken cancellation);

    /// <summary>Returns the state of each requested network on this node, in the order of the request.</summary>
    IAsyncEnumerable<NetworkState> NetworksAsync(NodeIdentity caller, NetworkStateRequest request, CancellationToken cancellation);

    /// <summary>Checks this node's machine and its connections to other nodes.</summary>
    Task<CheckupResponse> CheckupAsync(NodeIdentity caller, CheckupRequest request, CancellationToken cancellation);

    /// <summary>Tries the encrypted data path.</summary>
    Task<EncryptionTrialResponse> TryEncryptionAsync(NodeIdentity caller, EncryptionTrialRequest request, CancellationToken cancellation);

    /// <summary>Returns records of this node's audit trail.</summary>
    Task<AuditResponse> AuditAsync(NodeIdentity caller, AuditQuery query, CancellationToken cancellation);

    /// <summary>Returns what this node does with floating addresses.</summary>
    Task<FloatingResponse> FloatingAsync(NodeIdentity caller, FloatingRequest request, CancellationToken cancellation);

    /// <summary>Finds an image on this node. Other nodes can load it from here.</summary>
    Task<FindImageResponse> FindImageAsync(NodeIdentity caller, FindImageRequest request, CancellationToken cancellation);

    /// <summary>Removes what this node does not use.</summary>
    Task<PruneNodeResponse> PruneAsync(NodeIdentity caller, PruneNodeRequest request, CancellationToken cancellation);

    /// <summary>Says which sources of mounts this node has.</summary>
    Task<MountSources> PathsAsync(NodeIdentity caller, MountSourcesRequest request, CancellationToken cancellation);

    /// <summary>Returns the processor time and memory of this node and its tasks, and the requests that its proxy has answered.</summary>
    Task<NodeLoad> LoadAsync(NodeIdentity caller, NodeLoadRequest request, CancellationToken cancellation);
}

/// <summary>Calls <see cref="INodeWork"/> on other nodes.</summary>
public interface INodeWorkClient
{
    /// <param name="address">The node's host:port.</param>
    /// <param name="nodeId">
    /// The node that must respond, verified by its certificate, since addresses can be reassigned.
    /// </param>
    /// <inheritdoc cref="INodeWork.LogsAsync"/>
    IAsyncEnumerable<LogBatch> LogsAsync(string address, string nodeId, TaskLogRequest request, CancellationToken cancellation);

    /// <inheritdoc cref="INodeWork.ExecAsync"/>
    IAsyncEnumerable<ExecOutput> ExecAsync(
        string address,
        string nodeId,
        IAsyncEnumerable<ExecInput> input,
        CancellationToken cancellation
    );

    /// <inheritdoc cref="INodeWork.ArchiveAsync"/>
    IAsyncEnumerable<ArchiveOutput> ArchiveAsync(
        string address,
        string nodeId,
        IAsyncEnumerable<ArchiveInput> input,
        CancellationToken cancellation
    );

    /// <inheritdoc cref="INodeWork.NetworksAsync"/>
    IAsyncEnumerable<NetworkState> NetworksAsync(
        string address,
        string nodeId,
        NetworkStateRequest request,
        CancellationToken cancellation
    );

    /// <inheritdoc cref="INodeWork.CheckupAsync"/>
    Task<CheckupResponse> CheckupAsync(string address, string nodeId, CheckupRequest request, CancellationToken cancellation);

    /// <inheritdoc cref="INodeWork.TryEncryptionAsync"/>
    Task<EncryptionTrialResponse> TryEncryptionAsync(
        string address,
        string nodeId,
        EncryptionTrialRequest request,
        CancellationToken cancellation
    );

    /// <summary>Asks a manager that answers no call whether it waits for its unlock key. The answer is not authenticated.</summary>
    Task<bool> IsLockedAsync(string address, string nodeId, CancellationToken cancellation);

    /// <inheritdoc cref="INodeWork.AuditAsync"/>
    Task<AuditResponse> AuditAsync(string address, string nodeId, AuditQuery query, CancellationToken cancellation);

    /// <inheritdoc cref="INodeWork.FloatingAsync"/>
    Task<FloatingResponse> FloatingAsync(string address, string nodeId, FloatingRequest request, CancellationToken cancellation);

    /// <inheritdoc cref="INodeWork.FindImageAsync"/>
    Task<FindImageResponse> FindImageAsync(string address, string nodeId, FindImageRequest request, CancellationToken cancellation);

    /// <inheritdoc cref="INodeWork.PruneAsync"/>
    Task<PruneNodeResponse> PruneAsync(string address, string nodeId, PruneNodeRequest request, CancellationToken cancellation);

    /// <inheritdoc cref="INodeWork.PathsAsync"/>
    Task<MountSources> PathsAsync(string address, string nodeId, MountSourcesRequest request, CancellationToken cancellation);

    /// <inheritdoc cref="INodeWork.LoadAsync"/>
    Task<NodeLoad> LoadAsync(string address, string nodeId, NodeLoadRequest request, CancellationToken cancellation);
}

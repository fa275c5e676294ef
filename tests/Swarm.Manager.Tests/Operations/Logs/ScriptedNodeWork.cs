using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;

namespace Swarm.Manager.Tests.Operations.Logs;

/// <summary>Nodes whose responses are defined by the test.</summary>
internal sealed class ScriptedNodeWork : INodeWorkClient
{
    /// <summary>Responses by task id.</summary>
    internal Func<string, TaskLogRequest, CancellationToken, IAsyncEnumerable<LogBatch>> Logs { get; set; } =
        (_, _, _) => throw new RpcFault(RpcStatus.NotFound, "no such task");

    internal Func<IAsyncEnumerable<ExecInput>, CancellationToken, IAsyncEnumerable<ExecOutput>> Execs { get; set; } =
        (_, _) => throw new RpcFault(RpcStatus.NotFound, "no such task");

    internal Func<string, CheckupRequest, CheckupResponse> Checkup { get; set; } = (_, _) => new CheckupResponse();

    public Task<CheckupResponse> CheckupAsync(string address, string nodeId, CheckupRequest request, CancellationToken cancellation) =>
        Task.FromResult(Checkup(nodeId, request));

    internal Func<string, EncryptionTrialResponse> TryEncryption { get; set; } = _ => new();

    public Task<EncryptionTrialResponse> TryEncryptionAsync(
        string address,
        string nodeId,
        EncryptionTrialRequest request,
        CancellationToken cancellation
    ) => Task.FromResult(TryEncryption(nodeId));

    internal HashSet<string> Locked { get; } = [];

    public Task<bool> IsLockedAsync(string address, string nodeId, CancellationToken cancellation) =>
        Task.FromResult(Locked.Contains(nodeId));

    /// <summary>The state of all floating addresses by node id.</summary>
    internal Func<string, Model.FloatingState> Floating { get; set; } = _ => new();

    public Task<FloatingResponse> FloatingAsync(string address, string nodeId, FloatingRequest request, CancellationToken cancellation) =>
        Task.FromResult(new FloatingResponse { States = [.. request.Addresses.Select(_ => Floating(nodeId))] });

    public IAsyncEnumerable<LogBatch> LogsAsync(string address, string nodeId, TaskLogRequest request, CancellationToken cancellation) =>
        Logs(nodeId, request, cancellation);

    public IAsyncEnumerable<ExecOutput> ExecAsync(
        string address,
        string nodeId,
        IAsyncEnumerable<ExecInput> input,
        CancellationToken cancellation
    ) => Execs(input, cancellation);

    public IAsyncEnumerable<NetworkState> NetworksAsync(
        string address,
        string nodeId,
        NetworkStateRequest request,
        CancellationToken cancellation
    ) => throw new RpcFault(RpcStatus.Unavailable, "no such network");

    /// <summary>Images by node id and requested name.</summary>
    internal Func<string, string, CancellationToken, Task<FindImageResponse>> Images { get; set; } =
        (_, _, _) => Task.FromResult(new FindImageResponse());

    public Task<FindImageResponse> FindImageAsync(
        string address,
        string nodeId,
        FindImageRequest request,
        CancellationToken cancellation
    ) => Images(nodeId, request.Reference, cancellation);

    /// <summary>Results of pruning by node id.</summary>
    internal Func<string, PruneNodeRequest, PruneNodeResponse> Prune { get; set; } = (_, _) => new PruneNodeResponse();

    public Task<PruneNodeResponse> PruneAsync(string address, string nodeId, PruneNodeRequest request, CancellationToken cancellation) =>
        Task.FromResult(Prune(nodeId, request));

    /// <summary>Counters by node id.</summary>
    internal Func<string, CancellationToken, Task<NodeLoad>> Load { get; set; } = (_, _) => Task.FromResult(new NodeLoad());

    public Task<NodeLoad> LoadAsync(string address, string nodeId, NodeLoadRequest request, CancellationToken cancellation) =>
        Load(nodeId, cancellation);

    /// <summary>Creates log lines with the given times in seconds.</summary>
    internal static LogBatch Batch(bool isCaughtUp, params (int Second, string Text)[] lines)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (var (second, text) in lines)
        {
            LogLines.Write(output, isStderr: false, At(second), [], Encoding.UTF8.GetBytes(text));
        }

        return new LogBatch { Lines = output.WrittenSpan.ToArray(), IsCaughtUp = isCaughtUp };
    }

    internal static DateTimeOffset At(int second) => DateTimeOffset.UnixEpoch.AddSeconds(second);

    internal static async IAsyncEnumerable<LogBatch> Of(params LogBatch[] batches)
    {
        foreach (var batch in batches)
        {
            await Task.Yield();
            yield return batch;
        }
    }

    /// <summary>Like <see cref="Of"/>, but the node is unreachable afterwards.</summary>
    internal static async IAsyncEnumerable<LogBatch> ThenBroken(LogBatch batch)
    {
        await Task.Yield();
        yield return batch;
        throw new RpcFault(RpcStatus.Unavailable, "node b is not available");
    }

    /// <summary>
    /// Like <see cref="Of"/>, but the stream stays open without further lines until the caller disconnects.
    /// </summary>
    internal static async IAsyncEnumerable<LogBatch> ThenSilent(LogBatch batch, [EnumeratorCancellation] CancellationToken cancellation)
    {
        yield return batch;
        await Task.Delay(Timeout.Infinite, cancellation);
    }

    IAsyncEnumerable<ArchiveOutput> INodeWorkClient.ArchiveAsync(
        string address,
        string nodeId,
        IAsyncEnumerable<ArchiveInput> input,
        CancellationToken cancellation
    ) => throw new RpcFault(RpcStatus.FailedPrecondition, "this fake does not copy the files of tasks");

    Task<AuditResponse> INodeWorkClient.AuditAsync(string address, string nodeId, AuditQuery query, CancellationToken cancellation) =>
        throw new RpcFault(RpcStatus.FailedPrecondition, "this fake cannot read the audit trails of nodes");

    Task<MountSources> INodeWorkClient.PathsAsync(
        string address,
        string nodeId,
        MountSourcesRequest request,
        CancellationToken cancellation
    ) => throw new RpcFault(RpcStatus.Unavailable, "this fake does not ask for paths");
}

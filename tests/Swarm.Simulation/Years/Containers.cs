using System.Collections.Concurrent;
using System.Collections.Immutable;
using Swarm.Agent;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Work;
using NodeIdentity = Swarm.Security.NodeIdentity;

namespace Swarm.Simulation.Years;

/// <summary>A machine's containers and networks in memory. They survive the daemon and never fail.</summary>
internal sealed class Containers(string hostname) : ITaskExecutor, INodeNetworks, INodeWork
{
    private readonly ConcurrentDictionary<string, TaskCompletionSource<TaskExit>> _running = new(StringComparer.Ordinal);

    internal int Running => _running.Count(one => !one.Value.Task.IsCompleted);

    public ImmutableDictionary<string, NetworkTable> Tables { get; private set; } = ImmutableDictionary<string, NetworkTable>.Empty;

    public ImmutableDictionary<string, string> Unsupported => ImmutableDictionary<string, string>.Empty;

    public ImmutableArray<ContainerAttachment> Attachments => [];

    public Task<NodeDescription> DescribeAsync(CancellationToken cancellation) =>
        Task.FromResult(
            new NodeDescription
            {
                Release = ClusterLevel.Current,
                Hostname = hostname,
                EngineVersion = "1.5.0",
                Platform = new Platform { Architecture = "x86_64", Os = "linux" },
                Resources = new Resources { NanoCpus = 4_000_000_000, MemoryBytes = 8L << 30 },
            }
        );

    public Task PrepareAsync(SwarmTask task, TaskSecrets secrets, Action<string> progress, CancellationToken cancellation) =>
        Task.CompletedTask;

    public Task<ContainerStatus> StartAsync(SwarmTask task, CancellationToken cancellation)
    {
        _running.TryAdd(task.Id, new TaskCompletionSource<TaskExit>(TaskCreationOptions.RunContinuationsAsynchronously));
        return Task.FromResult(StatusOf(task.Id, 0));
    }

    public Task BecomeHealthyAsync(SwarmTask task, CancellationToken cancellation) => Task.CompletedTask;

    public Task<TaskExit> WaitAsync(SwarmTask task, CancellationToken cancellation) => _running[task.Id].Task.WaitAsync(cancellation);

    public Task<ContainerStatus?> StopAsync(SwarmTask task, CancellationToken cancellation)
    {
        if (!_running.TryGetValue(task.Id, out var ended))
        {
            return Task.FromResult<ContainerStatus?>(null);
        }

        ended.TrySetResult(new TaskExit(StatusOf(task.Id, 143), ""));
        return Task.FromResult<ContainerStatus?>(StatusOf(task.Id, 143));
    }

    public Task RemoveAsync(string taskId, CancellationToken cancellation)
    {
        _running.TryRemove(taskId, out _);
        return Task.CompletedTask;
    }

    public Task<IReadOnlyList<RecoveredTask>> ListAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<RecoveredTask>>([
            .. _running.Select(one => new RecoveredTask(
                one.Key,
                !one.Value.Task.IsCompleted,
                StatusOf(one.Key, 0),
                one.Value.Task.IsCompleted ? one.Value.Task.Result : null
            )),
        ]);

    public Task ApplyAsync(string nodeId, ImmutableDictionary<string, NetworkTable> tables, CancellationToken cancellation)
    {
        Tables = tables;
        return Task.CompletedTask;
    }

    public Task<ImmutableArray<string>> GetDifferencesAsync(string networkId, CancellationToken cancellation) =>
        Task.FromResult(ImmutableArray<string>.Empty);

    public IAsyncEnumerable<LogBatch> LogsAsync(NodeIdentity caller, TaskLogRequest request, CancellationToken cancellation) =>
        throw NotSupported();

    public IAsyncEnumerable<ExecOutput> ExecAsync(NodeIdentity caller, IAsyncEnumerable<ExecInput> input, CancellationToken cancellation) =>
        throw NotSupported();

    public IAsyncEnumerable<NetworkState> NetworksAsync(NodeIdentity caller, NetworkStateRequest request, CancellationToken cancellation) =>
        throw NotSupported();

    public Task<FindImageResponse> FindImageAsync(NodeIdentity caller, FindImageRequest request, CancellationToken cancellation) =>
        Task.FromResult(new FindImageResponse());

    public Task<PruneNodeResponse> PruneAsync(NodeIdentity caller, PruneNodeRequest request, CancellationToken cancellation) =>
        throw NotSupported();

    public Task<NodeLoad> LoadAsync(NodeIdentity caller, NodeLoadRequest request, CancellationToken cancellation) => throw NotSupported();

    ImmutableDictionary<string, string> INodeNetworks.Failed => Unsupported;

    string? ITaskExecutor.MissingDataOf(SwarmTask task) => null;

    bool ITaskExecutor.LacksImageOf(SwarmTask task) => false;

    Task ITaskExecutor.PullAsync(SwarmTask task, Action<long> received, CancellationToken cancellation) => Task.CompletedTask;

    ImmutableArray<PortConfig> ITaskExecutor.PortsOf(SwarmTask task) => task.Status.HostPorts;

    Task ITaskExecutor.BecomeHealthyAsync(SwarmTask task, Action<string> spared, CancellationToken cancellation) =>
        BecomeHealthyAsync(task, cancellation);

    Task<string> ITaskExecutor.LastOutputAsync(SwarmTask task, CancellationToken cancellation) => Task.FromResult("");

    Task ITaskExecutor.DiscardAsync(string taskId, CancellationToken cancellation) => RemoveAsync(taskId, cancellation);

    Task ITaskExecutor.DisconnectAsync(SwarmTask task, CancellationToken cancellation) => Task.CompletedTask;

    IAsyncEnumerable<ArchiveOutput> INodeWork.ArchiveAsync(
        NodeIdentity caller,
        IAsyncEnumerable<ArchiveInput> input,
        CancellationToken cancellation
    ) => throw new RpcFault(RpcStatus.FailedPrecondition, "this fake does not copy the files of tasks");

    Task<CheckupResponse> INodeWork.CheckupAsync(NodeIdentity caller, CheckupRequest request, CancellationToken cancellation) =>
        throw new RpcFault(RpcStatus.FailedPrecondition, "this fake cannot check its machine");

    Task<EncryptionTrialResponse> INodeWork.TryEncryptionAsync(
        NodeIdentity caller,
        EncryptionTrialRequest request,
        CancellationToken cancellation
    ) => throw new RpcFault(RpcStatus.FailedPrecondition, "this fake has no networks");

    Task<AuditResponse> INodeWork.AuditAsync(NodeIdentity caller, AuditQuery query, CancellationToken cancellation) =>
        throw new RpcFault(RpcStatus.FailedPrecondition, "this fake has no audit trail");

    Task<FloatingResponse> INodeWork.FloatingAsync(NodeIdentity caller, FloatingRequest request, CancellationToken cancellation) =>
        throw new RpcFault(RpcStatus.FailedPrecondition, "this fake cannot hold floating addresses");

    Task<MountSources> INodeWork.PathsAsync(NodeIdentity caller, MountSourcesRequest request, CancellationToken cancellation) =>
        throw new RpcFault(RpcStatus.Unavailable, "this fake does not describe its paths");

    private static ContainerStatus StatusOf(string taskId, int exitCode) => new() { ContainerId = "c-" + taskId, ExitCode = exitCode };

    private static RpcFault NotSupported() => new(RpcStatus.NotFound, "simulated containers do not support logs or exec");
}

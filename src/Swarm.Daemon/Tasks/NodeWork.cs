using System.Buffers;
using System.Collections.Immutable;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using Swarm.Agent;
using Swarm.Daemon.Images;
using Swarm.Daemon.Projects;
using Swarm.Engine.Containers;
using Swarm.Engine.Exec;
using Swarm.Engine.Logs;
using Swarm.Engine.Shim;
using Swarm.Images;
using Swarm.Linux;
using Swarm.Networking.Bridge;
using Swarm.Networking.Floating;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Security;
using Swarm.Security.Audit;

namespace Swarm.Daemon.Tasks;

/// <summary>Serves requests about this node's images, and the containers of its tasks. Other containers are not accessible.</summary>
internal sealed class NodeWork(ContainerEngine engine, INodeNetworks networks, NodeImages images, NodePrune prune, NodeMeter meter)
    : INodeWork
{
    private const int CannotRun = 126;

    public async IAsyncEnumerable<LogBatch> LogsAsync(
        NodeIdentity caller,
        TaskLogRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var container = Find(request.TaskId);
        if (container.Record.HostConfig.LogConfig?.Type == "none")
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, "configured logging driver does not support reading");
        }

        var wanted = new LogRequest(
            request.Stdout,
            request.Stderr,
            request.Follow,
            Timestamps: false,
            request.Since,
            request.Until,
            request.Tail
        );
        var output = new ArrayBufferWriter<byte>(LogBatch.TargetSize);
        var (isCaughtUp, hasAttributes) = (false, false);
        string? unsentAttributes = null;
        await using var lines = engine.Logs.Open(container).ReadAsync(wanted, cancellation).GetAsyncEnumerator(cancellation);
        while (true)
        {
            var next = lines.MoveNextAsync();
            if (!next.IsCompleted && (output.WrittenCount > 0 || !isCaughtUp))
            {
                // The reader waits for new output, so all existing lines have been read. Callers that merge logs need to know.
                isCaughtUp = true;
                yield return Batch();
            }
            else if (output.WrittenCount >= LogBatch.TargetSize)
            {
                yield return Batch();
            }

            if (!await next)
            {
                break;
            }

            var line = lines.Current;
            LogLines.Write(output, line.IsStderr, line.Time, line.TimeText.Span, line.Text.Span);
            if (!hasAttributes && !line.Attributes.IsEmpty)
            {
                (hasAttributes, unsentAttributes) = (true, line.Details());
            }
        }

        if (output.WrittenCount > 0)
        {
            yield return Batch();
        }

        LogBatch Batch()
        {
            var batch = new LogBatch
            {
                Lines = output.WrittenSpan.ToArray(),
                IsCaughtUp = isCaughtUp,
                Attributes = unsentAttributes,
            };
            unsentAttributes = null;
            output.ResetWrittenCount();
            return batch;
        }
    }

    public async IAsyncEnumerable<NetworkState> NetworksAsync(
        NodeIdentity caller,
        NetworkStateRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        foreach (var id in request.NetworkIds)
        {
            var table = networks.Tables.GetValueOrDefault(id);
            yield return new NetworkState
            {
                NetworkId = id,
                Table = table,
                Differences = table is null ? [] : await networks.GetDifferencesAsync(id, cancellation),
            };
        }
    }

    internal required Checkups.NodeCheckup Checkup { get; init; }

    public Task<CheckupResponse> CheckupAsync(NodeIdentity caller, CheckupRequest request, CancellationToken cancellation) =>
        Checkup.RunAsync(request, cancellation);

    internal required BridgeNetworks Bridge { private get; init; }

    public async Task<EncryptionTrialResponse> TryEncryptionAsync(
        NodeIdentity caller,
        EncryptionTrialRequest request,
        CancellationToken cancellation
    )
    {
        try
        {
            return new() { Unheard = [.. await Bridge.TryEncryptionAsync(request.NodeId, request.Nodes, cancellation)] };
        }
        catch (Networking.NetworkFault fault)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, fault.Message);
        }
    }

    internal required AuditTrail Audit { get; init; }

    public Task<AuditResponse> AuditAsync(NodeIdentity caller, Model.AuditQuery query, CancellationToken cancellation)
    {
        try
        {
            return Task.FromResult(new AuditResponse { Records = [.. Audit.Read(query)] });
        }
        catch (IOException e)
        {
            throw new RpcFault(RpcStatus.Unavailable, e.Message, inner: e);
        }
    }

    internal required FloatingAddresses Floating { get; init; }

    public Task<FloatingResponse> FloatingAsync(NodeIdentity caller, FloatingRequest request, CancellationToken cancellation) =>
        Task.FromResult(new FloatingResponse { States = [.. request.Addresses.Select(IPAddress.Parse).Select(Floating.StateOf)] });

    internal required MountSurvey Mounts { get; init; }

    public Task<MountSources> PathsAsync(NodeIdentity caller, MountSourcesRequest request, CancellationToken cancellation) =>
        Task.Run(() => Mounts.Describe(request), cancellation);

    public Task<FindImageResponse> FindImageAsync(NodeIdentity caller, FindImageRequest request, CancellationToken cancellation) =>
        Task.FromResult(images.Find(request.Reference));

    public async Task<PruneNodeResponse> PruneAsync(NodeIdentity caller, PruneNodeRequest request, CancellationToken cancellation)
    {
        try
        {
            return await prune.RunAsync(request, cancellation);
        }
        catch (Exception e) when (e is EngineException or IOException or UnauthorizedAccessException)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, DiskFull.Text(e), inner: e);
        }
    }

    public Task<NodeLoad> LoadAsync(NodeIdentity caller, NodeLoadRequest request, CancellationToken cancellation) =>
        Task.FromResult(meter.Read(request));

    public async IAsyncEnumerable<ExecOutput> ExecAsync(
        NodeIdentity caller,
        IAsyncEnumerable<ExecInput> input,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await using var inputs = input.GetAsyncEnumerator(linked.Token);
        if (!await inputs.MoveNextAsync() || inputs.Current.Command is not { } command)
        {
            throw new RpcFault(RpcStatus.InvalidArgument, "the first message of an exec must be its command");
        }

        var container = Find(command.TaskId);
        if (command.IsMainProcess)
        {
            await foreach (var output in new MainProcess(engine, container).RelayAsync(command.Stdin, inputs, linked))
            {
                yield return output;
            }

            yield break;
        }

        var exec = ConvertErrors(() => engine.Execs.Create(container, RequestOf(command)));
        var (session, error) = await StartAsync(exec, command, linked.Token);
        if (session is null)
        {
            yield return new ExecOutput { Bytes = ErrorOutput(error, command.Tty), ExitCode = exec.ExitCode ?? CannotRun };
            yield break;
        }

        var stream = new ExecStream();
        var feeding = stream.FeedAsync(inputs, command.Stdin, size => ResizeAsync(exec, size, linked.Token), linked.Token);
        var running = stream.RunAsync(session, linked.Token);
        try
        {
            // Report the start immediately.
            yield return new ExecOutput { Pid = exec.Pid };
            await foreach (var bytes in stream.Output.ReadAllAsync(cancellation))
            {
                yield return new ExecOutput { Bytes = bytes, Pid = exec.Pid };
            }

            // As in Docker, a client that detaches leaves the process running.
            if (!await running)
            {
                await exec.Gone.WaitAsync(cancellation);
                yield return new ExecOutput { ExitCode = exec.ExitCode, Pid = exec.Pid };
            }
        }
        finally
        {
            if (command.EndsWithClient && exec.ExitCode is null)
            {
                ProcessSession.Kill(exec.Pid);
            }

            await linked.CancelAsync();
            await Task.WhenAll(feeding, running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public IAsyncEnumerable<ArchiveOutput> ArchiveAsync(
        NodeIdentity caller,
        IAsyncEnumerable<ArchiveInput> input,
        CancellationToken cancellation
    ) => new TaskArchive(engine, Find).ServeAsync(input, cancellation);

    private async Task ResizeAsync(ExecProcess exec, TerminalSize size, CancellationToken cancellation)
    {
        if (exec.ExitCode is null)
        {
            await engine.Execs.ResizeAsync(exec, (ushort)size.Rows, (ushort)size.Columns, cancellation);
        }
    }

    private static ExecCreateRequest RequestOf(ExecCommand command) =>
        new()
        {
            Cmd = command.Arguments,
            Env = command.Env,
            User = command.User,
            WorkingDir = command.WorkingDir,
            Tty = command.Tty,
            Privileged = command.Privileged,
            AttachStdin = command.Stdin,
            AttachStdout = command.Stdout,
            AttachStderr = command.Stderr,
            DetachKeys = command.DetachKeys,
            ConsoleSize = SizeOf(command.Size),
        };

    private static int[]? SizeOf(TerminalSize? size) => size is null ? null : [size.Rows, size.Columns];

    private Container Find(string taskId) =>
        engine.Containers.FirstOrDefault(one => TaskContainer.TaskIdOf(one.Record) == taskId)
        ?? throw new RpcFault(RpcStatus.NotFound, $"no container of task {taskId} on this node");

    private static T ConvertErrors<T>(Func<T> act)
    {
        try
        {
            return act();
        }
        catch (EngineException e)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, e.Message, inner: e);
        }
    }

    /// <summary>Starts the exec. A command that cannot run is reported in the output, as in Docker.</summary>
    private async Task<(AttachSession? Session, string Refusal)> StartAsync(
        ExecProcess exec,
        ExecCommand command,
        CancellationToken cancellation
    )
    {
        try
        {
            return (
                await engine.Execs.StartAsync(
                    exec,
                    new ExecStartRequest { Tty = command.Tty, ConsoleSize = SizeOf(command.Size) },
                    cancellation
                ),
                ""
            );
        }
        catch (EngineException e)
        {
            return (null, e.Message);
        }
    }

    private static byte[] ErrorOutput(string text, bool raw)
    {
        var bytes = Encoding.UTF8.GetBytes(text + "\r\n");
        return raw ? bytes : ShimFrame.Of(ShimFrameKind.Stdout, bytes);
    }
}

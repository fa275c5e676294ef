using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Exec;
using Swarm.Engine.Records;
using Swarm.Engine.Runtime;
using Swarm.Engine.Shim;
using Swarm.Images;
using Swarm.Images.Layers;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>
/// Runs additional processes in running containers (`docker exec`), each under its own shim. Execs are kept in memory
/// only. Like Docker's, they are unknown after a restart of the daemon, and their shims end with the processes.
/// </summary>
public sealed partial class ExecEngine
{
    private const int IdBytes = 32,
        CannotStart = 126;

    /// <summary>Maximum wait of a resize for a process that is being started.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(10);
    private readonly EngineOptions _options;
    private readonly ContainerStore _store;
    private readonly ContainerIndex _containers;
    private readonly ExecTable _table;
    private readonly SpentBundles _bundles = new();
    private readonly IRootfsStore _rootfs;
    private readonly ContainerNamespaces _namespaces;
    private readonly SpecWriter _specs;
    private readonly ShimLauncher _shims;
    private readonly ContainerStreams _streams;
    private readonly ContainerEvents _events;
    private readonly TimeProvider _time;

    internal ExecEngine(
        EngineOptions options,
        ContainerStore store,
        ContainerIndex containers,
        IRootfsStore rootfs,
        ContainerNamespaces namespaces,
        SpecWriter specs,
        ShimLauncher shims,
        ContainerStreams streams,
        ContainerEvents events,
        TimeProvider time
    )
    {
        (_options, _store, _containers, _rootfs, _namespaces) = (options, store, containers, rootfs, namespaces);
        (_specs, _shims, _streams, _events, _time) = (specs, shims, streams, events, time);
        _table = new ExecTable(containers);
    }

    /// <param name="asked">The container as the client named it; `null` for its id.</param>
    /// <exception cref="EngineException">409: the container is not running; 400: the command is missing or the user
    /// does not exist.</exception>
    public ExecProcess Create(Container container, ExecCreateRequest request, string? asked = null)
    {
        RequireRunning(container, asked);
        request = request with { Env = GoNulls.Texts(request.Env) };
        DetachKeys.Parse(request.DetachKeys ?? "");
        if (
            (request.Cmd ?? [])
                .Concat(request.Env ?? [])
                .Append(request.WorkingDir)
                .Append(request.User)
                .Any(text => text?.Contains('\0', StringComparison.Ordinal) == true)
        )
        {
            throw EngineException.BadRequest(
                "invalid argument: a zero byte in the command, the environment, the user or the working directory"
            );
        }

        if (request.Cmd is not { Count: > 0 })
        {
            throw EngineException.BadRequest("No exec command specified");
        }

        if (!string.IsNullOrEmpty(request.User))
        {
            ContainerUser.Resolve(_rootfs.Mount(container.Id), request.User, groups: null); // checked here, where the client gets the error
        }

        var exec = new ExecProcess(
            Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(IdBytes)),
            container.Id,
            container.State.StartedAt,
            request
        );
        _table.Add(exec);
        _events.Publish(container, "exec_create: " + string.Join(' ', request.Cmd), ("execID", exec.Id));
        return exec;
    }

    /// <exception cref="EngineException">404: no such exec, or its container has been restarted before it was
    /// started.</exception>
    public ExecProcess Get(string id) => _table.Get(id);

    /// <summary>Returns the ids of a container's execs that have not ended, or `null` if there are none.</summary>
    public IReadOnlyList<string>? IdsOf(Container container) => _table.IdsOf(container);

    public ExecInspect Inspect(ExecProcess exec) =>
        new()
        {
            ID = exec.Id,
            Running = exec is { Pid: > 0, ExitCode: null },
            ExitCode = exec.ExitCode,
            Pid = exec.Pid,
            ContainerID = exec.ContainerId,
            OpenStdin = exec.Request.AttachStdin,
            OpenStdout = exec.Request.AttachStdout,
            OpenStderr = exec.Request.AttachStderr,
            CanRemove = exec.ExitCode is not null,
            DetachKeys = string.IsNullOrEmpty(exec.Request.DetachKeys)
                ? ""
                : Convert.ToBase64String(DetachKeys.Parse(exec.Request.DetachKeys).Sequence),
            ProcessConfig = new ExecProcessConfig(
                exec.Request.Tty,
                exec.Request.Cmd![0],
                [.. exec.Request.Cmd.Skip(1)],
                exec.Request.Privileged,
                exec.Request.User
            ),
        };

    /// <summary>Checks whether an exec can be started, before the response to the client begins.</summary>
    /// <exception cref="EngineException">404: the container was removed; 409: it is not running, or the exec was
    /// already started.</exception>
    public void CheckStart(ExecProcess exec)
    {
        RequireRunning(_containers.Find(exec.ContainerId) ?? throw EngineException.NotFound($"No such container: {exec.ContainerId}"));
        if (exec.IsClaimed)
        {
            throw AlreadyStarted(exec.Id, exec.ExitCode is not null);
        }
    }

    /// <summary>
    /// Starts an exec, after the end of a freeze for a copy. Returns its streams, framed unless the client asks for a terminal, or
    /// `null` if it is detached.
    /// </summary>
    /// <exception cref="EngineException">409: the exec was already started, or the container is not running; 400: the
    /// command cannot be executed, and <see cref="ExecProcess.ExitCode"/> is 126 or 127.</exception>
    public Task<AttachSession?> StartAsync(ExecProcess exec, ExecStartRequest start, CancellationToken cancellation) =>
        StartAsync(exec, start, start.Tty, cancellation);

    private async Task<AttachSession?> StartAsync(ExecProcess exec, ExecStartRequest start, bool raw, CancellationToken cancellation)
    {
        var container = _containers.Find(exec.ContainerId) ?? throw EngineException.NotFound($"No such container: {exec.ContainerId}");
        RequireRunning(container);
        if (!exec.TryClaim())
        {
            throw AlreadyStarted(exec.Id, exec.ExitCode is not null);
        }

        var bundle = _store.Bundle(exec.Id);
        try
        {
            while (true)
            {
                Directory.CreateDirectory(bundle);
                var thawed = container.Thawed;
                await thawed.WaitAsync(cancellation);
                var (shimPid, control) = await LaunchAsync(exec, container, start, bundle, cancellation);

                // The shim exists. The exec starts even if the client disconnects now, so that MonitorAsync reaps the shim.
                ShimConnection? streams = null;
                string log;
                try
                {
                    streams = await ConnectAsync(exec, start, bundle);
                    await control.SendAsync(ShimFrameKind.Start, default, CancellationToken.None);
                    var first = await control.ReadAsync(CancellationToken.None)
                        ?? throw new EngineException(500, $"the shim ended: {_shims.ErrorOutputOf(bundle)}");
                    if (first.Kind == ShimFrameKind.Started)
                    {
                        _shims.Prepare();
                        exec.Started(int.Parse(first.Payload.Span, NumberStyles.None, CultureInfo.InvariantCulture), control);
                        _events.Publish(container, "exec_start: " + string.Join(' ', exec.Request.Cmd!), ("execID", exec.Id));
                        _ = MonitorAsync(exec, container, shimPid, bundle);
                        return start.Detach ? null : SessionOf(exec, streams, raw);
                    }

                    log = Encoding.UTF8.GetString(first.Payload.Span);
                }
                finally
                {
                    if (exec.Control is null)
                    {
                        streams?.Dispose();
                        control.Dispose();
                        ChildProcess.Wait(shimPid);
                    }
                }

                // The runtime also refuses if a freeze has begun meanwhile. The command has not run, so it can be tried again.
                if (container.Thawed == thawed)
                {
                    throw StartFailure(exec, log);
                }

                Directory.Delete(bundle, recursive: true);
            }
        }
        catch
        {
            exec.Ended(exec.ExitCode ?? CannotStart);
            _table.Retire(exec);
            _bundles.Delete(bundle);
            throw;
        }
    }

    private static async Task<ShimConnection?> ConnectAsync(ExecProcess exec, ExecStartRequest start, string bundle)
    {
        if (start.Detach || await ShimConnection.ConnectAsync(bundle, InterestOf(exec.Request), CancellationToken.None) is not { } streams)
        {
            return null;
        }

        await streams.ReadAsync(CancellationToken.None);
        return streams;
    }

    private AttachSession SessionOf(ExecProcess exec, ShimConnection? streams, bool raw)
    {
        var keys = exec.Request is { Tty: true, AttachStdin: true } ? DetachKeys.Parse(exec.Request.DetachKeys) : null;
        var output = _streams.OutputTo(raw, isObserver: false);
        return new AttachSession(Task.FromResult(streams), output, exec.Exited, exec.Request.AttachStdin, keys, static () => { })
        {
            Outcome = exec.Exited,
        };
    }

    /// <summary>
    /// Resizes the terminal of an exec. Clients may send this before the process exists, so it waits for the start.
    /// </summary>
    /// <exception cref="EngineException">409: the exec is not running.</exception>
    public async Task ResizeAsync(ExecProcess exec, ushort rows, ushort columns, CancellationToken cancellation)
    {
        try
        {
            await exec.Settled.WaitAsync(StartTimeout, _time, cancellation);
        }
        catch (TimeoutException)
        {
            throw EngineException.Conflict($"exec {exec.Id} is not running");
        }

        await (
            exec is { Control: { } control, ExitCode: null }
                ? ContainerStreams.ResizeAsync(control, rows, columns, cancellation)
                : throw EngineException.Conflict($"exec {exec.Id} is not running")
        );
    }

    private async Task<(int Pid, ShimConnection Control)> LaunchAsync(
        ExecProcess exec,
        Container container,
        ExecStartRequest start,
        string bundle,
        CancellationToken cancellation
    )
    {
        const string processName = "process.json";
        var process = ExecSpec.Of(
            exec.Request,
            start,
            container,
            _specs.AllCapabilities,
            _store.Bundle(container.Id),
            _rootfs.Mount(container.Id)
        );
        await _specs.AppArmor.RequireAsync(process.ApparmorProfile, cancellation);
        await File.WriteAllBytesAsync(
            Path.Combine(bundle, processName),
            JsonSerializer.SerializeToUtf8Bytes(process, OciJson.Default.OciProcess),
            cancellation
        );
        return await _shims.LaunchAsync(
            new ShimOptions
            {
                Bundle = bundle,
                Id = container.Id,
                Runtime = _options.Runtimes.Of(container.Record.HostConfig.Runtime).Path,
                RuntimeArguments = _options.Runtimes.Of(container.Record.HostConfig.Runtime).Arguments,
                RuntimeRoot = _options.RuntimeStatePath,
                Tty = exec.Request.Tty,
                Stdin = exec.Request.AttachStdin,
                StdinOnce = true,
                ExecProcess = processName,
                StreamOwner = _namespaces.StreamOwner(container.Record, process.User),
            },
            cancellation
        );
    }

    private static EngineException StartFailure(ExecProcess exec, string log)
    {
        var failure = RuntimeFailure.Explain(log, exec.Request.Cmd![0], isExec: true);
        exec.Ended(failure.ExitCode);
        return new EngineException(failure.Status, failure.Message, new StartFailedException(failure));
    }

    private async Task MonitorAsync(ExecProcess exec, Container container, int shimPid, string bundle)
    {
        const int unknown = 255;
        while (await exec.Control!.ReadAsync(CancellationToken.None) is { } frame)
        {
            if (frame.Kind == ShimFrameKind.Exited)
            {
                exec.Ended(ExitRecord.Parse(frame.Payload.Span).ExitCode);
            }
        }

        if (exec.ExitCode is null)
        {
            exec.IsLost = true;
            exec.Ended(unknown);
        }

        exec.Control.Dispose();
        ChildProcess.Wait(shimPid);
        _bundles.Delete(bundle);
        _events.Publish(container, "exec_die", ("execID", exec.Id), ("exitCode", $"{exec.ExitCode}"));
        _table.Retire(exec);
        exec.CompleteGone();
    }

    private static ShimInterest InterestOf(ExecCreateRequest request) =>
        (request.AttachStdin ? ShimInterest.Stdin : 0)
        | (request.AttachStdout ? ShimInterest.Stdout : 0)
        | (request.AttachStderr ? ShimInterest.Stderr : 0);

    /// <summary>Returns the error for a second start.</summary>
    public static EngineException AlreadyStarted(string id, bool hasEnded) =>
        EngineException.Conflict($"Error: Exec command {id} {(hasEnded ? "has already run" : "is already running")}");

    private static void RequireRunning(Container container, string? asked = null)
    {
        if (container.State.Status == ContainerStatus.Paused)
        {
            throw EngineException.Conflict($"Container {asked ?? container.Id} is paused, unpause the container before exec");
        }

        if (!container.State.IsRunning)
        {
            throw EngineException.Conflict($"container {container.Id} is not running");
        }
    }
}

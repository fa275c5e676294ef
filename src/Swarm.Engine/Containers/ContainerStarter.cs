using System.Globalization;
using System.Text;
using System.Text.Json;
using Swarm.Engine.Configuration;
using Swarm.Engine.Init;
using Swarm.Engine.Records;
using Swarm.Engine.Runtime;
using Swarm.Engine.Shim;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>Thrown when the runtime refuses to start a container, after everything that the run held was released.</summary>
internal sealed class StartFailedException(RuntimeFailure failure) : Exception(failure.Message)
{
    public RuntimeFailure Failure => failure;
}

/// <summary>
/// Thrown when the daemon ends while a shim starts a container. The resources of the run stay in place, and the next
/// daemon finds either a running container or an exit record.
/// </summary>
internal sealed class StartLeftToNextDaemonException(OperationCanceledException cancelled)
    : OperationCanceledException(cancelled.Message, cancelled);

/// <summary>Starts a run of a container: acquires its resources, writes the bundle and launches the shim.</summary>
internal sealed class ContainerStarter(
    EngineOptions options,
    ContainerStore store,
    ContainerIndex index,
    RunResources resources,
    EtcFiles etcFiles,
    ContainerNamespaces namespaces,
    SpecWriter specs,
    SeccompCache seccomp,
    FirstCompilations compilations,
    OciRuntime runtimes,
    ShimLauncher shims,
    CgroupLayout cgroups
)
{
    private const string ConfigName = "config.json",
        LogAttributesName = "log-attributes";

    /// <summary>Path of gzip(1), or "" if the host has none.</summary>
    private static string Gzip { get; } = new[] { "/usr/bin/gzip", "/bin/gzip" }.FirstOrDefault(File.Exists) ?? "";

    /// <exception cref="StartFailedException">The runtime refused.</exception>
    /// <exception cref="EngineException">Another failure that the user can act on.</exception>
    public async Task<(ContainerRun Run, int Pid)> StartAsync(Container container, CancellationToken cancellation)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            var release = await runtimes.ReleaseAsync(container.Record, cancellation);
            release.RequireSupported();
            var host = container.Record.HostConfig;
            var profile = await specs.AppArmor.ChooseAsync(SecurityOptions.Parse(host.SecurityOpt).AppArmor, host.Privileged, cancellation);
            var input = await PrepareAsync(container, cancellation) with { Runtime = release, AppArmorProfile = profile };
            var record = input.Container;
            var (spec, uncompiled) = specs.Write(input);
            if (uncompiled is not null && await compilations.WaitAsync(uncompiled, ended.Task, cancellation))
            {
                (spec, uncompiled) = specs.Write(input);
            }

            var bundle = PrepareBundle(record.Id, spec);

            // The state already has the exit of the previous run. From here on an exit record belongs to this run.
            File.Delete(store.ExitFile(record.Id));
            var (shimPid, control) = await shims.LaunchAsync(ShimOptionsOf(record, bundle, spec), cancellation);
            var run = new ContainerRun(control, shimPid) { AppArmorProfile = profile };
            var isStarting = false;
            try
            {
                await ConnectWaitingAsync(container, bundle, cancellation);
                isStarting = true;
                var pid = await StartProcessAsync(control, record, cancellation);
                shims.Prepare();
                if (uncompiled is not null)
                {
                    seccomp.Harvest(uncompiled, record.Id);
                }

                return (run, pid);
            }
            catch (OperationCanceledException e) when (isStarting)
            {
                control.Dispose();
                throw new StartLeftToNextDaemonException(e);
            }
            catch
            {
                // A shim that has not started the process ends with this connection, and one that failed to start it
                // ends by itself.
                control.Dispose();
                ChildProcess.Wait(shimPid);
                throw;
            }
        }
        catch (Exception e) when (e is not StartLeftToNextDaemonException)
        {
            foreach (var waiting in container.Pending.TakeAll())
            {
                waiting.Complete(null);
            }

            await resources.ReleaseAsync(container.Id, container.RootLeases > 0, cancellation);
            container.Network = null;
            throw;
        }
        finally
        {
            ended.SetResult();
        }
    }

    /// <summary>Acquires what the run needs on the host, and describes it for the OCI configuration.</summary>
    private async Task<SpecInput> PrepareAsync(Container container, CancellationToken cancellation)
    {
        var record = container.Record;
        var shared = SharedNamespaces.Resolve(record, index.Get);
        var host = await resources.AcquireAsync(record, shared, cancellation);
        container.Network = host.Sandbox;
        var links = ContainerLinks.Resolve(record, index.Get);
        var files = shared.NetworkOwner is { } owner
            ? etcFiles.MountsOf(owner.Id, record)
            : etcFiles.Write(record, host.Sandbox, host.Hostname);
        if (links.Count > 0)
        {
            record = record with
            {
                Config = record.Config with { Env = [.. ContainerLinks.Environment(record, links), .. record.Config.Env ?? []] },
            };
        }

        var mounts = resources.AcquireMounts(record);
        files = [.. files, .. record.PrivateFiles.Select(f => (f.Destination, f.Source, true))];
        return new SpecInput(record with { Mounts = mounts }, host.Root, host.Hostname, host.Sandbox?.NamespacePath ?? "", files)
        {
            JoinsNetwork = shared.Network is not null,
            UserNamespace = host.UserNamespace,
            PidNamespace = shared.Pid is { } pidOwner ? $"/proc/{pidOwner.State.Pid}/ns/pid" : "",
            IpcNamespace = shared.Ipc is { } ipcOwner ? $"/proc/{ipcOwner.State.Pid}/ns/ipc" : "",
            SharedMemory = resources.SharedMemoryOf(record, shared),
            InitProgram =
                (record.HostConfig.Init ?? options.Defaults.Init) ? InitProgram.Find(options.Defaults.InitPath, options.DataRoot) : "",
        };
    }

    private string PrepareBundle(string id, OciSpec spec)
    {
        var bundle = store.Bundle(id);
        if (Directory.Exists(bundle))
        {
            Directory.Delete(bundle, recursive: true);
        }

        Directory.CreateDirectory(bundle);
        File.WriteAllBytes(Path.Combine(bundle, ConfigName), JsonSerializer.SerializeToUtf8Bytes(spec, OciJson.Default.OciSpec));
        store.SaveSpare(id);
        return bundle;
    }

    private ShimOptions ShimOptionsOf(ContainerRecord record, string bundle, OciSpec spec)
    {
        var log = LogOptions.Merge(record.HostConfig.LogConfig, options.Defaults);
        var (maximumSize, maximumFiles) = LogOptions.Rotation(log);
        var runtime = options.Runtimes.Of(record.HostConfig.Runtime);
        var attributes = LogAttributes.Of(record, log);
        if (attributes is not null)
        {
            File.WriteAllBytes(Path.Combine(bundle, LogAttributesName), attributes);
        }

        return new ShimOptions
        {
            Bundle = bundle,
            Id = record.Id,
            Runtime = runtime.Path,
            RuntimeArguments = runtime.Arguments,
            RuntimeRoot = options.RuntimeStatePath,
            Tty = record.Config.Tty,
            Stdin = record.Config.OpenStdin,
            StdinOnce = record.Config.StdinOnce,
            Log = store.PrepareLogFile(record.Id, log.Type!),
            LogMaximumSize = maximumSize,
            LogMaximumFiles = maximumFiles,
            LogCompressor = LogOptions.Compresses(log) ? Gzip : "",
            LogAttributes = attributes is null ? "" : LogAttributesName,
            ExitFile = store.ExitFile(record.Id),
            OomFile = cgroups.OomFile(specs.CgroupPath(record)),
            Cgroup =
                RuntimeCatalog.IsCrun(runtime.Path) && runtime.Arguments.Count == 0 && spec.Hooks is null ? specs.CgroupPath(record) : "",
            StreamOwner = namespaces.StreamOwner(record, spec.Process.User),
        };
    }

    /// <summary>Connects the clients that attached before the start.</summary>
    private static async Task ConnectWaitingAsync(Container container, string bundle, CancellationToken cancellation)
    {
        foreach (var waiting in container.Pending.TakeAll())
        {
            var connection = await ShimConnection.ConnectAsync(bundle, waiting.Interest, cancellation);
            if (connection is not null)
            {
                // The shim answers once it has registered the client, which then misses no output.
                await connection.ReadAsync(cancellation);
            }

            waiting.Complete(connection);
        }
    }

    private static async Task<int> StartProcessAsync(ShimConnection control, ContainerRecord record, CancellationToken cancellation)
    {
        await control.SendAsync(ShimFrameKind.Start, default, cancellation);
        var frame = await control.ReadAsync(cancellation);
        return frame switch
        {
            { Kind: ShimFrameKind.Started } started => int.Parse(started.Payload.Span, NumberStyles.None, CultureInfo.InvariantCulture),
            { Kind: ShimFrameKind.Failed } failed => throw new StartFailedException(
                RuntimeFailure.Explain(Encoding.UTF8.GetString(failed.Payload.Span), record.Command[0], isExec: false)
            ),
            _ => throw new StartFailedException(new RuntimeFailure(500, 128, "the shim ended before the container was started")),
        };
    }
}

using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Swarm.Api.Daemon;
using Swarm.Api.Hosting;
using Swarm.Api.Membership;
using Swarm.Daemon.Host;
using Swarm.Daemon.Images;
using Swarm.Daemon.Logging;
using Swarm.Daemon.Membership;
using Swarm.Daemon.Networks;
using Swarm.Daemon.Options;
using Swarm.Daemon.Projects;
using Swarm.Daemon.State;
using Swarm.Daemon.Tasks;
using Swarm.Daemon.Volumes;
using Swarm.Images;
using Swarm.Images.Layers;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;
using Swarm.Manager.Control;
using Swarm.Manager.Membership.Certificates;
using Swarm.Networking;
using Swarm.Networking.Nftables;
using Swarm.Security.Tokens;

namespace Swarm.Daemon;

/// <summary>`swarm daemon`: creates and connects all components, and runs until it is asked to stop.</summary>
public static partial class NodeDaemon
{
    /// <summary>
    /// Threads that the pool creates without delay, besides one for each core. Preparing, starting and removing eight containers each
    /// blocks as many in mounts and syncs. The pool would add only one or two a second, and heartbeats and votes would wait meanwhile.
    /// </summary>
    private const int BlockedThreads = 30;

    /// <summary>Maximum time for open requests to finish after a stop request.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    public static async Task<int> RunAsync(DaemonOptions options, CancellationToken stop)
    {
        CreationMask.Reset();
        ThreadPool.SetMinThreads(Environment.ProcessorCount + BlockedThreads, completionPortThreads: 1);
        var time = TimeProvider.System;
        var levels = new LogSwitch(options.Debug, options.LogLevel);
        using var loggers = DaemonLogging.Create(options, levels, time);
        var logger = loggers.CreateLogger("Swarm.Daemon");
        var supervisor = new Supervisor(time);
        try
        {
            LogLimitations(logger, options);
            await Checkups.OldestVersions.RequireAsync(stop);
            DockerRoot.Refuse(options.DataRoot);
            if (FirstProcess.HandOver(options.DataRoot) is { } reason)
            {
                LogNoInit(logger, reason);
            }

            using var pid = options.PidFile is { } pidFile ? PidFile.Write(pidFile) : null;
            using var claim = DataRootClaim.Take(options.DataRoot);
            var dataRoot = RealDirectory.Create(options.DataRoot);
            options = options with { DataRoot = dataRoot, ExecRoot = RealDirectory.Create(options.ExecRoot) };
            options = await RemappedRoot.ApplyAsync(options, new SubordinateIds("/etc"), stop);
            ClosedRoots.Close(dataRoot, options.ExecRoot, options.Ids);
            AdjustOomScore(options, logger);
            using var tls = options.Tls is { } files ? ApiTls.Load(files.Certificate, files.Key, files.Authority) : null;
            using var plugins = await AuthorizationPlugins.OpenAsync(options.AuthorizationPlugins, stop);
            var listen = DaemonListeners.Of(options, tls, logger) with { Authorization = plugins.Opened };
            using var bridge = BridgeName.Claim(
                options.Network.Bridge,
                options.Network.RequiresBridge,
                Path.Combine(options.ExecRoot, "network", "link")
            );
            listen = ContainerSocket.Listen(listen, options.ExecRoot);
            var configuration = new RunningConfiguration(options);
            await using var engine = await LocalEngine.StartAsync(configuration, bridge.Name, time, loggers, stop);
            var fatal = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
            await using var membership = new SwarmMembership(
                Path.Combine(options.DataRoot, "swarm"),
                bridge.Name,
                HintsOf(options),
                engine.Tasks,
                failure => fatal.TrySetResult(failure),
                SystemRandom.Shared,
                time,
                loggers
            );
            listen = listen with
            {
                Audit = engine.Tasks.Audit,
                NameOf = id => NameOf(membership.Store?.View, id),
                OwnerOfProcess = pid => ProcessOwner.Of(engine.Engine, pid),
            };
            await using var api = ApiServer.Create(listen, loggers, routes => Map(routes, options, engine, membership, time));
            await using var signals = new DaemonSignals(
                () => Reload(configuration, engine, levels, logger),
                () => Dump(options, engine, time, logger)
            );
            await membership.ResumeAsync(stop);
            await using var metrics = options.Metrics is { } address
                ? ApiServer.Create(
                    new ApiServerOptions
                    {
                        TcpEndpoints = [address],
                        IsPublic = true,
                        EngineVersion = ProgramVersion.Current.Text,
                        Time = time,
                    },
                    loggers,
                    routes => engine.MapMetrics(routes, FactsOf(options, engine), membership)
                )
                : null;
            await (metrics?.StartAsync(stop) ?? Task.CompletedTask);
            engine.Tasks.Cluster.SetReady();
            await api.StartAsync(stop);
            ContainerSocket.Renew(ContainerSocket.PathsOf(options), engine.Engine, engine.Tasks.Conditions);
            supervisor.Ready();
            LogReady(logger, string.Join(", ", options.Hosts));
            await using var background = new BackgroundLoops(engine.Tasks.Conditions, time, logger);
            background.Run("supervisor's watchdog", supervisor.WatchAsync);
            background.Run("memory trim", cancellation => MemoryTrim.RunAsync(time, cancellation));
            background.Run("rare events", new RareEventLog(time, logger).RunAsync);
            FreezeConditions.Follow(engine.Engine.VolumeMoments, engine.Tasks.Conditions);
            var unknownFiles = new UnknownFiles(options.DataRoot, options.ExecRoot, engine.Engine, engine.Tasks.Conditions, time);
            background.Run("unknown files", unknownFiles.WatchAsync);
            background.Run("copies of backups", engine.Engine.VolumeExporter.DeleteOldCopiesAsync);
            background.Run("disk cleanup", engine.Cleanup.RunAsync);
            background.Run("files of projects", cancellation => engine.Projects.WatchAsync(engine.Tasks.Conditions, cancellation));
            var failed = await WaitForStopAsync(stop, fatal.Task);
            supervisor.Stopping();
            var shutdown = new MachineShutdown(options.ExecRoot, supervisor, time, logger);
            if (await shutdown.HasBegunAsync())
            {
                await shutdown.StopContainersAsync(membership.Agent, engine.Engine);
            }
            else
            {
                LogStopping(logger);
            }

            using var timeout = new CancellationTokenSource(Timeout(configuration.Now.ShutdownTimeout), time);
            await api.StopAsync(timeout.Token);
            if (!shutdown.IsOfWholeLab)
            {
                await membership.HandOverAsync();
            }

            if (failed is not null)
            {
                LogFailed(logger, failed);
            }

            return failed is null ? 0 : 1;
        }
        catch (NftException refusal) when (refusal.Message.Contains("rule: No such file", StringComparison.Ordinal))
        {
            var kernel = Checkups.Machine.ReadKernel();
            var cause = Checkups.MachineChecks.MissingModules(kernel, Checkups.Machine.ModulesOf(kernel));
            LogCannotRun(logger, $"{cause} ({refusal.Message})");
            return 1;
        }
        catch (Exception failure)
            when (failure
                    is IOException
                        or InvalidDataException
                        or InvalidOperationException
                        or UnauthorizedAccessException
                        or EngineException
                        or NetworkFault
            )
        {
            LogCannotRun(logger, FailureText.Of(failure, LogLevel.Warning));
            return 1;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return 0;
        }
    }

    private static void Map(
        IEndpointRouteBuilder routes,
        DaemonOptions options,
        LocalEngine engine,
        SwarmMembership membership,
        TimeProvider time
    )
    {
        var facts = FactsOf(options, engine);
        var access = new ManagerAccess(
            membership,
            new IdSource(SystemRandom.Shared),
            time,
            digest => JoinToken.Generate(digest).Reveal(),
            new RootRotationPolicy(new CfsslClient(() => membership.Certificate, time), time)
        );
        engine.Map(routes, time);
        ProjectArchives.Map(routes, access, engine.Tasks.Images!.Registry, time);
        new ContentEndpoints(access, engine.Tasks.Images.Registry, time).Map(routes);
        Checkups.CheckupEndpoint.Map(routes, membership, ((NodeWork)engine.Tasks.Work).Checkup);
        new ClusterApi(membership, access, facts, engine, engine.Networks, time)
        {
            Audit = engine.Tasks.Audit,
            WebProxy = engine.Tasks.WebProxy,
        }.Map(routes);
    }

    private static string? NameOf(Store.StoreView? view, string id) =>
        view?.Services.Find(id)?.UniqueName
        ?? view?.Secrets.Find(id)?.UniqueName
        ?? view?.Configs.Find(id)?.UniqueName
        ?? view?.Networks.Find(id)?.UniqueName
        ?? view?.Nodes.Find(id)?.Description.Hostname
        ?? view?.Tasks.Find(id)?.Name;

    private static DaemonFacts FactsOf(DaemonOptions options, LocalEngine engine) =>
        new()
        {
            Host = engine.Host,
            EngineId = engine.Id,
            EngineVersion = ProgramVersion.Current.Text,
            GitCommit = ProgramVersion.Current.Commit,
            BuildTime = ProgramVersion.Current.CommitTime,
            DataRoot = options.DataRoot,
            DriverStatus = RootfsStore.Status(options.DataRoot),
            Runtime = options.DefaultRuntime,
        };

    private static RestartHints HintsOf(DaemonOptions options) =>
        new(options.AdvertiseAddress, [.. options.Peers.Select(NodeAddresses.Remote)], options.DefaultAdvertiseAddress)
        {
            Ticks = options.RaftTicks,
        };

    private static TimeSpan Timeout(TimeSpan configured) =>
        configured < StopTimeout && configured > TimeSpan.Zero ? configured : StopTimeout;

    private static void LogLimitations(ILogger logger, DaemonOptions options)
    {
        foreach (var limitation in options.Limitations)
        {
            LogLimitation(logger, limitation);
        }
    }

    /// <summary>Sets the OOM score adjustment of this process, which the shims inherit. Containers have their own.</summary>
    private static void AdjustOomScore(DaemonOptions options, ILogger logger)
    {
        if (options.OomScoreAdjust is not { } score)
        {
            return;
        }

        try
        {
            OomScore.Write(score);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Without CAP_SYS_RESOURCE, the value can only be raised.
            LogOomScore(logger, score, failure.Message);
        }
    }

    /// <summary>Reloads the configuration. An unreadable or invalid one changes nothing.</summary>
    private static void Reload(RunningConfiguration configuration, LocalEngine engine, LogSwitch levels, ILogger logger)
    {
        try
        {
            var now = configuration.Apply(configuration.Now.Reload!());
            levels.Set(now.Debug, now.LogLevel);
            engine.Reconfigure(now);
            LogReloaded(logger);
        }
        catch (Exception failure) when (failure is FlagException or IOException or UnauthorizedAccessException)
        {
            LogNotReloaded(logger, failure.Message);
        }
    }

    private static void Dump(DaemonOptions options, LocalEngine engine, TimeProvider time, ILogger logger)
    {
        try
        {
            LogDumped(logger, StateDump.Write(options.ExecRoot, time, engine.Describe()));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogNotDumped(logger, failure.Message);
        }
    }

    /// <summary>Returns the failure that stops the daemon, or `null` if it was asked to stop.</summary>
    private static async Task<Exception?> WaitForStopAsync(CancellationToken stop, Task<Exception> fatal)
    {
        try
        {
            return await fatal.WaitAsync(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Ready on {Hosts}")]
    private static partial void LogReady(ILogger logger, string hosts);

    [LoggerMessage(2, LogLevel.Information, "Stopping; containers keep running")]
    private static partial void LogStopping(ILogger logger);

    [LoggerMessage(3, LogLevel.Critical, "The daemon failed")]
    private static partial void LogFailed(ILogger logger, Exception failure);

    [LoggerMessage(11, LogLevel.Critical, "The daemon failed: {Reason}")]
    private static partial void LogCannotRun(ILogger logger, string reason);

    [LoggerMessage(5, LogLevel.Warning, "{Limitation}")]
    private static partial void LogLimitation(ILogger logger, string limitation);

    [LoggerMessage(6, LogLevel.Warning, "Could not set the OOM score adjustment to {Score}: {Reason}")]
    private static partial void LogOomScore(ILogger logger, int score, string reason);

    [LoggerMessage(7, LogLevel.Information, "Reloaded the configuration")]
    private static partial void LogReloaded(ILogger logger);

    [LoggerMessage(8, LogLevel.Error, "Could not reload the configuration: {Reason}")]
    private static partial void LogNotReloaded(ILogger logger, string reason);

    [LoggerMessage(9, LogLevel.Information, "State dump written to {Path}")]
    private static partial void LogDumped(ILogger logger, string path);

    [LoggerMessage(10, LogLevel.Error, "Could not write the state dump: {Reason}")]
    private static partial void LogNotDumped(ILogger logger, string reason);

    [LoggerMessage(199, LogLevel.Warning, "Cannot start an init, so some requests will fail; run the container with --init: {Reason}")]
    private static partial void LogNoInit(ILogger logger, string reason);
}

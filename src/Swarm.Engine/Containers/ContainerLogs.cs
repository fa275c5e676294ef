using Microsoft.Extensions.Logging;
using Swarm.Engine.Configuration;
using Swarm.Engine.Logs;
using Swarm.Engine.Logs.Forwarding;
using Condition = Swarm.Model.Condition;

namespace Swarm.Engine.Containers;

/// <summary>Reads the logs of containers, and forwards them if their log driver sends lines elsewhere.</summary>
public sealed partial class ContainerLogs
{
    private const string Topic = "log driver";

    /// <summary>Maximum wait of a removal until the last lines of the container are delivered.</summary>
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    private readonly EngineOptions _options;
    private readonly ContainerStore _store;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationToken _ended;

    /// <param name="ended">Cancelled when the daemon ends.</param>
    internal ContainerLogs(EngineOptions options, ContainerStore store, TimeProvider time, ILogger logger, CancellationToken ended) =>
        (_options, _store, _time, _logger, _ended) = (options, store, time, logger, ended);

    public LogReader Open(Container container) =>
        new(
            _store.LogFile(container.Id, LogOptions.Merge(container.Record.HostConfig.LogConfig, _options.Defaults).Type!),
            _store.Bundle(container.Id)
        );

    /// <summary>Starts to forward the log of a run if its log driver is a forwarding one.</summary>
    internal void StartForwarding(Container container)
    {
        var log = LogOptions.Merge(container.Record.HostConfig.LogConfig, _options.Defaults);
        if (ForwardingDrivers.Has(log.Type!))
        {
            container.Forwarding ??= CancellationTokenSource.CreateLinkedTokenSource(_ended);
            var target = ForwardingDrivers.Read(log.Type!, log.Config!)(LogAttributes.Source(container.Record, log));
            container.Forwarded = ForwardAsync(container, container.Forwarded, target, log.Type!, container.Forwarding.Token);
        }
    }

    /// <summary>
    /// Delivers the last lines, or gives up after <see cref="FlushTimeout"/>. Call before the container's folder is
    /// removed.
    /// </summary>
    internal async Task StopForwardingAsync(Container container)
    {
        if (container.Forwarding is not { } forwarding)
        {
            return;
        }

        try
        {
            await container.Forwarded.WaitAsync(FlushTimeout, _time);
        }
        catch (TimeoutException)
        {
            await forwarding.CancelAsync();
            await container.Forwarded;
        }

        forwarding.Dispose();
        container.Forwarding = null;
        _options.Conditions.Clear(Topic, container.Id);
    }

    /// <summary>All containers of a driver share one condition, because they usually share its receiver.</summary>
    private static Condition Unreachable(string driver, Exception failure) =>
        Condition.Warning(
            Topic,
            driver,
            $"the log driver {driver} cannot deliver lines: {failure.Message}",
            "start the receiver, or correct its address; the lines are sent later, unless they are rotated away first"
        );

    private static Condition Stopped(Container container, string driver, Exception failure) =>
        Condition.Warning(
            Topic,
            container.Id,
            $"the log driver {driver} no longer forwards the lines of container {container.Record.Name}: {failure.Message}",
            "restart or replace the container"
        );

    /// <param name="previous">Forwarding of the previous run, whose lines come first.</param>
    private async Task ForwardAsync(Container container, Task previous, ILogTarget target, string driver, CancellationToken cancellation)
    {
        using (target)
        {
            var forwarder = new LogForwarder(Open(container), Path.Combine(_store.Folder(container.Id), "forwarded"), _time, error =>
                TargetUnavailable(error, container.Id, driver)
            )
            {
                AttemptFailed = error => _options.Conditions.RaiseIncident(Unreachable(driver, error)),
            };
            try
            {
                await previous;
                _options.Conditions.Clear(Topic, container.Id);
                await forwarder.RunAsync(target, cancellation);
            }
            catch (OperationCanceledException)
            {
                // The container is being removed, or the daemon ends and the next one continues.
            }
            catch (Exception e)
            {
                ForwardingFailed(e, container.Id, driver);
                _options.Conditions.Raise(Stopped(container, driver, e));
            }
        }
    }
}

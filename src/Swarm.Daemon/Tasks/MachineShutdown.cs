using Microsoft.Extensions.Logging;
using Swarm.Agent;
using Swarm.Daemon.Host;
using Swarm.Engine.Containers;
using Swarm.Linux;

namespace Swarm.Daemon.Tasks;

/// <summary>Stops the containers when the daemon ends because its machine shuts down. At any other end, they keep running.</summary>
internal sealed partial class MachineShutdown(string execRoot, Supervisor supervisor, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan QuestionTimeout = TimeSpan.FromSeconds(10);

    /// <summary>After 30 minutes, systemd cuts the power without unmounting anything.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(25);

    /// <summary>A lab shuts all its nodes down together. No manager stays to be waited for, and no node to take the tasks.</summary>
    public bool IsOfWholeLab => File.Exists(Path.Combine(execRoot, OwnNames.ShutdownNotice));

    /// <summary>Asks systemd whether the machine shuts down, unless a lab has said so.</summary>
    public async Task<bool> HasBegunAsync()
    {
        if (IsOfWholeLab)
        {
            return true;
        }

        var program = Array.Find(["/usr/bin/systemctl", "/bin/systemctl"], File.Exists);
        if (program is null || !Directory.Exists("/run/systemd/system"))
        {
            return false;
        }

        using var timeout = new CancellationTokenSource(QuestionTimeout, time);
        try
        {
            var (_, state) = await ChildOutput.CollectAsync(
                output =>
                    Task.FromResult(ChildProcess.Start(program, [program, "is-system-running"], [], [new(output, 1)], newSession: false)),
                timeout.Token
            );
            return state == "stopping";
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            LogUnknown(logger, failure.Message);
            return false;
        }
    }

    /// <param name="agent">`null` outside a cluster.</param>
    public async Task StopContainersAsync(NodeAgent? agent, ContainerEngine engine)
    {
        LogBegun(logger);
        supervisor.ExtendTimeout(StopTimeout + TimeSpan.FromMinutes(1));
        using var timeout = new CancellationTokenSource(StopTimeout, time);
        try
        {
            if (IsOfWholeLab)
            {
                agent?.AnnounceShutdown();
            }
            else if (agent is not null && !await agent.WithdrawAsync(timeout.Token))
            {
                LogNotWithdrawn(logger);
            }

            // The agent stops its own containers. Many programs take a second signal as the order to quit at once.
            var others = engine.Containers.Where(container => agent is null || TaskContainer.TaskIdOf(container.Record) is null);
            await Task.WhenAll(
                agent?.StopTasksAsync(timeout.Token) ?? Task.CompletedTask,
                engine.Lifecycle.ShutDownAsync(others, timeout.Token)
            );
            if (agent is not null && !IsOfWholeLab)
            {
                await agent.SendLastReportsAsync(timeout.Token);
            }
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            LogTimeout(logger, StopTimeout);
        }
    }

    [LoggerMessage(11, LogLevel.Information, "The machine shuts down; stopping all containers")]
    private static partial void LogBegun(ILogger logger);

    [LoggerMessage(12, LogLevel.Warning, "The managers did not withdraw this node's tasks in time; stopping them anyway")]
    private static partial void LogNotWithdrawn(ILogger logger);

    [LoggerMessage(13, LogLevel.Warning, "Some containers have not stopped after {Timeout}; leaving them to systemd")]
    private static partial void LogTimeout(ILogger logger, TimeSpan timeout);

    [LoggerMessage(14, LogLevel.Warning, "Could not ask systemd whether the machine shuts down: {Reason}")]
    private static partial void LogUnknown(ILogger logger, string reason);
}

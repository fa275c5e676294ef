using Microsoft.Extensions.Logging;
using Swarm.Manager.Allocation;
using Swarm.Manager.Cron;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Loops;
using Swarm.Manager.Networks;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Reaping;
using Swarm.Manager.Rebalancing;
using Swarm.Manager.Scheduling;
using Swarm.Manager.Volumes;
using Swarm.Manager.Volumes.Moves;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager;

/// <summary>
/// Runs the control loops and the dispatcher while this manager is the leader. The loops interact only through the
/// store.
/// </summary>
public sealed partial class ManagerLoops(
    IObjectStore store,
    Dispatcher dispatcher,
    TimeProvider time,
    Random random,
    ILoggerFactory loggers
)
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    private readonly ILogger<ManagerLoops> _logger = loggers.CreateLogger<ManagerLoops>();

    /// <summary>The leader's loops that need more than the store, such as other nodes or a CA.</summary>
    public IReadOnlyList<LeaderLoop> Others { get; init; } = [];

    /// <summary>Reaches the volumes of the nodes. Without it, tasks still return to their data, but data cannot move.</summary>
    public VolumeDialer? Volumes { get; init; }

    /// <summary>Is told when a loop fails.</summary>
    public ConditionBoard Conditions { get; init; } = new(time);

    /// <summary>Follows changes of leadership until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        CancellationTokenSource? leading = null;
        var loops = Task.CompletedTask;
        long term = 0;
        try
        {
            await foreach (var leadership in store.WatchLeadershipAsync(cancellation))
            {
                if (leadership.IsLeader && leading is not null && term == leadership.Term)
                {
                    continue;
                }

                if (leading is not null)
                {
                    LogStopping(term);
                    await StopAsync(leading, loops);
                    leading = null;
                }

                if (leadership.IsLeader)
                {
                    term = leadership.Term;
                    LogStarting(term);
                    leading = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                    loops = LeadAsync(leading.Token);
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested) { }
        finally
        {
            if (leading is not null)
            {
                await StopAsync(leading, loops);
            }
        }
    }

    private Task LeadAsync(CancellationToken leading)
    {
        var supervisor = new LoopSupervisor(Conditions, time, _logger);
        var runner = new ControlLoopRunner(store, supervisor, time, loggers.CreateLogger<ControlLoopRunner>());
        var nodes = new VolumeNodes(store, Volumes);
        LeaderLoop[] calling =
        [
            new("volume locator", new VolumeLocator(store, nodes, time).RunAsync),
            new("volume mover", new VolumeMover(store, nodes, supervisor, time).RunAsync),
            new("volume installer", new CopyInstaller(store, nodes, Conditions, time).RunAsync),
            new("volume sweeper", new CopySweeper(store, nodes, Conditions, time).RunAsync),
            .. Others,
        ];
        return Task.WhenAll([
            runner.RunAsync(new OrchestrationLoop(random), leading),
            runner.RunAsync(new AllocationLoop(random), leading),
            runner.RunAsync(new SchedulingLoop(), leading),
            runner.RunAsync(new ReapingLoop(), leading),
            runner.RunAsync(new RebalancingLoop(), leading),
            runner.RunAsync(new CronLoop(), leading),
            runner.RunAsync(new KeyRotationLoop(), leading),
            runner.RunAsync(new MovePlanningLoop(), leading),
            dispatcher.LeadAsync(supervisor, leading),
            .. calling.Select(loop => supervisor.RunAsync(loop, RestartDelay, leading)),
        ]);
    }

    private static async Task StopAsync(CancellationTokenSource leading, Task loops)
    {
        leading.Cancel();
        try
        {
            await loops;
        }
        catch (OperationCanceledException) { }

        leading.Dispose();
    }
}

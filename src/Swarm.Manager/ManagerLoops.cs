using Microsoft.Extensions.Logging;
using Swarm.Manager.Allocation;
using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Deployments.Files;
using Swarm.Manager.Deployments.Steps;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Features;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Membership.Certificates;
using Swarm.Manager.Migrations;
using Swarm.Manager.Operations.Alerts;
using Swarm.Manager.Operations.Backup;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Reaping;
using Swarm.Manager.Scheduling;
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
    private readonly ILogger<ManagerLoops> _logger = loggers.CreateLogger<ManagerLoops>();

    /// <summary>Further loops of the leader, for the members of the cluster and its registry.</summary>
    public IReadOnlyList<LeaderLoop> Others { get; init; } = [];

    /// <summary>Reaches the volumes of the nodes. Without it, tasks still return to their data, but data cannot move.</summary>
    public VolumeDialer? Volumes { get; init; }

    /// <summary>Without it, the cluster is not checked, and services are not scaled, follow no tag and get no certificates.</summary>
    public LeaderOutside? Outside { get; init; }

    /// <summary>Is told when a loop fails.</summary>
    public ConditionBoard Conditions { get; init; } = new(time);

    /// <summary>Follows changes of leadership until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        CancellationTokenSource? leading = null;
        var loops = Task.CompletedTask;
        long term = 0;
        var hasSeenLeader = false;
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
                    loops = LeadAsync(isColdStart: !hasSeenLeader, leading.Token);
                }

                hasSeenLeader |= leadership.LeaderId is not null;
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

    private Task LeadAsync(bool isColdStart, CancellationToken leading)
    {
        var term = new LeaderTerm(store, time, random, loggers, leading)
        {
            Supervisor = new LoopSupervisor(Conditions, time, _logger),
            Conditions = Conditions,
            Volumes = new(store, Volumes) { AskSession = dispatcher.ListVolumesAsync },
            Outside = Outside,
        };
        return Task.WhenAll([
            term.RunAsync(new OrchestrationLoop(random)),
            term.RunAsync(new DeploymentLoop(new(random), loggers.CreateLogger<DeploymentLoop>())),
            term.RunAsync(new FileLoop()),
            term.RunAsync(new AllocationLoop(random)),
            term.RunAsync(new SchedulingLoop()),
            term.RunAsync(new BindHomeLoop()),
            term.RunAsync(new AnonymousVolumeLoop()),
            term.RunAsync(new OlderVolumeEntries()),
            term.RunAsync(new ReapingLoop()),
            term.RunAsync(new KeyRotationLoop()),
            dispatcher.LeadAsync(term.Supervisor, isColdStart, leading),
            LabelFeatures.LeadAsync(term),
            term.RunOutsideAsync("root rotation", _ =>
                new RootRotationLoop(store, time, loggers.CreateLogger<RootRotationLoop>()).RunAsync
            ),
            term.RunOutsideAsync("awaited data", outside => new DataSearch(store, new ClusterPaths(store, outside.Nodes), time).RunAsync),
            term.RunOutsideAsync("cluster conditions", _ => new ClusterConditions(store, Conditions, time).RunAsync),
            term.RunOutsideAsync("floating addresses", outside =>
                new FloatingConditions(store, new FloatingControl(store, outside.Nodes, time), Conditions, time).RunAsync
            ),
            term.RunOutsideAsync("encryption", outside => new EncryptionTrials(store, outside.Nodes, Conditions, time).RunAsync),
            term.RunOutsideAsync("alerts", outside =>
                new AlertLoop(store, outside.Alerts ?? AlertSender.Through(outside.WebProxy, time), Conditions, time).RunAsync
            ),
            .. Others.Select(loop => term.RunAsync(loop.Name, loop.RunAsync)),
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

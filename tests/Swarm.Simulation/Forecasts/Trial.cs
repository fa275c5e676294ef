using Swarm.Manager.Control;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Forecasts;
using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Forecasts;

/// <summary>Makes requests in a cluster without faults, as dry runs and for real.</summary>
internal sealed class Trial(SimulatedCluster world)
{
    /// <summary>Longer than the deadlines of <see cref="ForecastServices"/>, the search of a drain and the rebalancer's pause.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(47);

    /// <summary>Longer than a container takes to start or stop.</summary>
    private static readonly TimeSpan ShortestWait = TimeSpan.FromSeconds(6);

    private readonly ServiceControl _services = new(world.Store, new IdSource(world.Random), world.RequestClock);

    internal Action<string>? Trace { get; init; }

    /// <summary>The dry run gets other ids than the real one.</summary>
    internal Forecast DryRun(Request request) =>
        Forecaster.RunAsync(world.Store.View, copy => request.Make(copy, _services.On(copy)), default).GetAwaiter().GetResult();

    /// <summary>Returns what has happened when the cluster is quiet again.</summary>
    internal Forecast Run(Request request)
    {
        var witness = new Witness(world);
        AwaitQuiet(() => request.Make(world.Store, _services).GetAwaiter().GetResult(), witness.Observe);
        return witness.Report();
    }

    internal void AwaitQuiet(Action cause, Action<StoreCommit>? observe = null)
    {
        using var feed = new StoreFeed(world.Store);
        world.Call(cause);
        var (changedAt, patience) = (world.Time.Elapsed, LongestWait);
        Assert.True(world.Run(TimeSpan.FromMinutes(30), IsQuiet), "the cluster has not come to rest");
        RenewReasons();

        bool IsQuiet()
        {
            feed.Read(Observe, _ => Assert.Fail("the witness has missed a commit"));
            return world.Time.Elapsed - changedAt >= patience;
        }

        void Observe(StoreCommit commit)
        {
            observe?.Invoke(commit);
            foreach (var change in commit.Changes)
            {
                Trace?.Invoke($"{world.Time.Elapsed} {Checks.Invariants.Describe(change)}");
            }

            changedAt = world.Time.Elapsed;
            patience = PatienceIn(commit.View);
        }
    }

    /// <summary>A forecast gives the reasons at rest. A write to a node makes the scheduler try each waiting task again.</summary>
    private void RenewReasons()
    {
        var waiting = Waiting();
        world.Call(() => world.Write(new StoreTransaction().Update(world.Store.View.Nodes.First())));
        world.Run(TimeSpan.FromMilliseconds(100));
        Assert.True(waiting.SequenceEqual(Waiting()), "the scheduler has overlooked a node for a waiting task");

        List<string> Waiting() => [.. world.Store.View.Tasks.Where(task => task.Status.State == TaskState.Pending).Select(task => task.Id)];
    }

    /// <summary>Simulated time is what a seed costs, so the long waits are only for a cluster in which a deadline can be running.</summary>
    private static TimeSpan PatienceIn(StoreView view)
    {
        if (view.Volumes.Any(volume => volume.Move is not null))
        {
            return MoveWaits.ReplicaPatience + ShortestWait;
        }

        return MayWaitForTime(view) ? LongestWait : ShortestWait;
    }

    private static bool MayWaitForTime(StoreView view) =>
        view.Tasks.Any(task => task.DesiredState <= TaskState.Running && (task.IsProvisional || IsUnderway(task)))
        || view.Services.Any(service =>
            service.Update?.Phase == UpdatePhase.Running || service.Spec.Annotations.Labels.ContainsKey(RebalanceLabel.Name)
        )
        || view.Deployments.Any(deployment => deployment.Outcome == DeploymentOutcome.Running)
        || view.Tasks.Any(task => task.Status.State == TaskState.Running && view.Nodes.Find(task.NodeId)?.DrainedAt is not null);

    private static bool IsUnderway(SwarmTask task) => task.Status.State < TaskState.Running && task.PredecessorId.Length > 0;
}

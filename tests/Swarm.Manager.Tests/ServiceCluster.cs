using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Reaping;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Manager.Scheduling;
using Swarm.Model;

namespace Swarm.Manager.Tests;

/// <summary>A service on a few nodes, with the control loops that create, place and stop its tasks.</summary>
internal sealed class ServiceCluster
{
    private const string Id = "service";

    internal ServiceCluster(int nodes)
    {
        for (var i = 0; i < nodes; i++)
        {
            Loops.Node($"node{i}");
        }
    }

    internal LoopDriver Loops { get; } =
        new(
            new FakeTimeProvider(),
            new OrchestrationLoop(new Random(1)),
            new AllocationLoop(new Random(2)),
            new SchedulingLoop(),
            new ReapingLoop()
        );

    internal Service Service => Loops.View.Services.Find(Id)!;

    internal IEnumerable<SwarmTask> Live => Loops.View.Tasks.Where(task => task.DesiredState <= TaskState.Running);

    internal IEnumerable<SwarmTask> Running => Loops.View.Tasks.Where(task => task.Status.State == TaskState.Running);

    internal void Create(ServiceSpec spec)
    {
        var job = spec.Mode.IsJob() ? new JobStatus() : null;
        Loops.Write(transaction =>
            transaction.Create(
                new Service
                {
                    Id = Id,
                    Spec = spec,
                    Job = job,
                }
            )
        );
        CatchUp();
    }

    /// <summary>Updates the service like a user.</summary>
    internal void Update(Func<ServiceSpec, ServiceSpec> change)
    {
        var service = Service;
        Loops.Write(transaction => transaction.Update(Revisions.Change(service, change(service.Spec), author: "", Loops.Time.GetUtcNow())));
    }

    /// <summary>Begins a pass whose changes are not committed.</summary>
    internal ServicePass NewPass() => new(Loops.View, Service, new(100), new(new Random(1)), new(), default, Loops.Time.GetUtcNow());

    /// <summary>Catches up before and after the given time.</summary>
    internal void Pass(TimeSpan time)
    {
        CatchUp();
        Loops.Time.Advance(time);
        CatchUp();
    }

    /// <summary>Lets the loops decide and the agents follow until nothing is left to do.</summary>
    internal void CatchUp()
    {
        for (var round = 0; round < 10; round++)
        {
            Loops.Settle();
            Loops.AgentsCatchUp();
        }

        Loops.Settle();
    }
}

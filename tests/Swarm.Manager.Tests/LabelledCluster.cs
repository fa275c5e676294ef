using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation;
using Swarm.Manager.Control;
using Swarm.Manager.Features.Cron;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Reaping;
using Swarm.Manager.Scheduling;
using Swarm.Model;

namespace Swarm.Manager.Tests;

/// <summary>Two nodes and a service that is changed as users do. The time starts on Friday, 27 March 2026, at noon UTC.</summary>
internal sealed class LabelledCluster
{
    internal const string Name = "app";

    /// <param name="seed">Clusters with different seeds create different ids.</param>
    internal LabelledCluster(int seed = 1)
    {
        var (random, time) = (new Random(seed), new FakeTimeProvider(new DateTimeOffset(2026, 3, 27, 12, 0, 0, TimeSpan.Zero)));
        Loops = new(
            time,
            new OrchestrationLoop(random),
            new AllocationLoop(random),
            new SchedulingLoop(),
            new ReapingLoop(),
            new CronLoop(time),
            new CertificateFollower()
        );
        Control = new ServiceControl(Loops.Store, new IdSource(random), Loops.Time);
        Loops.Node("node0");
        Loops.Node("node1");
    }

    internal LoopDriver Loops { get; }

    internal ServiceControl Control { get; }

    internal Service Service => Loops.View.Services.FindByName(Name)!;

    internal List<SwarmTask> Running => [.. Loops.View.Tasks.Where(task => task.Status.State == TaskState.Running)];

    /// <param name="labels">KEY=VALUE</param>
    internal static ServiceSpec Spec(ServiceMode mode, string image, params string[] labels) =>
        new()
        {
            Mode = mode,
            TotalCompletions = mode == ServiceMode.ReplicatedJob ? 1UL : 0,
            Annotations = new Annotations
            {
                Name = Name,
                Labels = new Annotations().Labels.AddRange(
                    labels.Select(one => one.Split('=', 2)).ToDictionary(one => one[0], one => one[1])
                ),
            },
            Task = new TaskSpec { Container = new ContainerSpec { Image = image } },
        };

    internal async Task CreateAsync(ServiceSpec spec)
    {
        await Control.CreateAsync(spec, CancellationToken.None);
        Advance(0);
    }

    internal async Task UpdateAsync(Func<ServiceSpec, ServiceSpec> change)
    {
        await Control.UpdateAsync(Name, Service.Meta.Version, change(Service.Spec), CancellationToken.None);
        Advance(0);
    }

    /// <summary>Lets time pass, the loops decide and the agents follow.</summary>
    internal void Advance(double seconds)
    {
        Loops.Time.Advance(TimeSpan.FromSeconds(seconds));
        for (var round = 0; round < 4; round++)
        {
            Loops.Settle();
            Loops.AgentsCatchUp();
        }

        Loops.Settle();
    }

    /// <summary>Ends running tasks: all of them, or those that match.</summary>
    internal void End(TaskState state, Func<SwarmTask, bool>? which = null)
    {
        var status = new Model.TaskStatus { State = state, Error = state == TaskState.Failed ? "exit 1" : "" };
        foreach (var task in Running.Where(which ?? (_ => true)))
        {
            Loops.Write(change => change.Update(task with { Status = status with { Timestamp = Loops.Time.GetUtcNow() } }));
        }

        Advance(0);
    }
}

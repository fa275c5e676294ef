using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Scheduling;
using Swarm.Manager.Scheduling.Explanations;
using Swarm.Model;

namespace Swarm.Manager.Tests.Scheduling;

/// <summary>The nodes a and b with 4 CPUs and 1024 MiB each, and the real loops. The service web is the one that is explained.</summary>
internal sealed class ExplainedCluster
{
    internal ExplainedCluster()
    {
        AddNode("a");
        AddNode("b");
    }

    internal LoopDriver Loops { get; } =
        new(new FakeTimeProvider(), new OrchestrationLoop(new Random(1)), new AllocationLoop(new Random(2)), new SchedulingLoop());

    internal IReadOnlyList<Explanation> Explanations => ServiceExplanation.Of(Loops.View, Web);

    internal List<string> Sentences => [.. Explanations.Select(explanation => explanation.Text)];

    internal Explanation Waiting => Explanations.Single(explanation => explanation.Node.Length == 0);

    internal SwarmTask FirstTask => Loops.View.TasksOfService("web").Single(task => task.Slot == 1);

    private Service Web => Loops.View.Services.Find("web")!;

    internal static TaskSpec Reserving(long mebibytes) => new() { Reservations = new() { MemoryBytes = mebibytes << 20 } };

    internal static TaskSpec Mounting(TaskSpec task, MountType type, string source)
    {
        var mount = new Mount
        {
            Type = type,
            Source = source,
            Target = "/v",
        };
        return task with { Container = new() { Mounts = [mount] } };
    }

    internal void AddNode(string name) => Describe(name, description => description with { Hostname = name });

    internal void Describe(string id, Func<NodeDescription, NodeDescription> change) =>
        Loops.Node(id, node => node with { Description = change(node.Description) });

    internal void Set(string id, NodeAvailability availability) =>
        Loops.Node(id, node => node with { Spec = node.Spec with { Availability = availability } });

    internal void Label(string id, string key, string value)
    {
        var labels = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal).Add(key, value);
        Loops.Node(id, node => node with { Spec = node.Spec with { Annotations = new() { Labels = labels } } });
    }

    internal void Create(ulong replicas, TaskSpec task, string name = "web") =>
        Create(new ServiceSpec { Replicas = replicas, Task = task }, name);

    internal void Create(ServiceSpec spec, string name = "web")
    {
        var service = new Service
        {
            Id = name,
            Spec = spec with { Annotations = spec.Annotations with { Name = name } },
            Job = spec.Mode.IsJob() ? new JobStatus() : null,
        };
        Loops.Write(transaction => transaction.Create(service));
        CatchUp();
    }

    /// <summary>The agents do not follow, so the update stays at its first step.</summary>
    internal void Update(TaskSpec task)
    {
        var changed = Revisions.Change(Web, Web.Spec with { Task = task }, author: "", Loops.Time.GetUtcNow());
        Loops.Write(transaction => transaction.Update(changed));
        Loops.Settle();
    }

    internal void CatchUp()
    {
        Loops.Settle();
        Loops.AgentsCatchUp();
        Loops.Settle();
    }
}

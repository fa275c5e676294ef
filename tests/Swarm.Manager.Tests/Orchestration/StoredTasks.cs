using System.Globalization;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Loops;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration;

/// <summary>Lets one loop decide on tasks that a test describes, on the nodes a, b, drained and down.</summary>
internal sealed class StoredTasks
{
    /// <param name="tasks">"SLOT NODE STATE DESIRED[ withdrawn]" for each, oldest first, with commas. Their ids count from 0.</param>
    internal StoredTasks(ControlLoop loop, ServiceSpec spec, string tasks)
    {
        Loops = new(new FakeTimeProvider(), loop);
        Loops.Node("a");
        Loops.Node("b");
        Loops.Node("drained", node => node with { Spec = new() { Availability = NodeAvailability.Drain } });
        Loops.Node("down", node => node with { Status = new() { State = NodeState.Down } });
        var service = new Service
        {
            Id = "service",
            Spec = spec,
            Job = spec.Mode.IsJob() ? new() : null,
        };
        Loops.Write(change => change.Create(service));
        foreach (var (index, words) in tasks.Split(", ").Select(task => task.Split(' ')).Index())
        {
            Loops.Time.Advance(TimeSpan.FromMilliseconds(1));
            var task = new SwarmTask
            {
                Id = $"{index}",
                ServiceId = service.Id,
                Spec = spec.Task,
                JobIteration = service.Job?.Iteration,
                Slot = ulong.Parse(words[0], CultureInfo.InvariantCulture),
                NodeId = words[1].Trim('-'),
                Status = new() { State = Enum.Parse<TaskState>(words[2]) },
                DesiredState = Enum.Parse<TaskState>(words[3]),
                IsWithdrawn = words is [.., "withdrawn"],
            };
            Loops.Write(change => change.Create(task));
        }
    }

    internal LoopDriver Loops { get; }

    internal void Change(string id, Func<SwarmTask, SwarmTask> change) =>
        Loops.Write(write => write.Update(change(Loops.View.Tasks.Find(id)!)));

    /// <summary>Returns the ids of the tasks that match afterwards. A new task appears as its slot and desired state.</summary>
    internal string After(Func<SwarmTask, bool> matches)
    {
        Loops.Settle();
        var names = Loops.View.Tasks.Where(matches).Select(task => task.Name.Length == 0 ? task.Id : $"new{task.Slot}{task.DesiredState}");
        return string.Join(' ', names.Order(StringComparer.Ordinal));
    }
}

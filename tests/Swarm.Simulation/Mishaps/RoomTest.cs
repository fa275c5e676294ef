using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>Several services that compete for the memory of four equal nodes.</summary>
public abstract class RoomTest : MishapTest
{
    private protected static ServiceSpec On(Machine machine, ServiceSpec spec) => Operator.WithConstraint(spec, $"node.id=={machine.Id}");

    private protected void Create(params ServiceSpec[] specs)
    {
        foreach (var spec in specs)
        {
            User.Create(spec);
            Run(8);
        }
    }

    private protected void Scale(string service, ulong replicas)
    {
        User.Update(service, spec => spec with { Replicas = replicas });
        Run(10);
    }

    /// <summary>Lets only the first nodes take new tasks.</summary>
    private protected void OpenNodes(int count)
    {
        foreach (var (index, machine) in World.Machines.Index())
        {
            User.Set(machine, index < count ? NodeAvailability.Active : NodeAvailability.Pause);
        }
    }

    private protected List<SwarmTask> ServingOf(string service) => Serving.FindAll(task => task.ServiceName == service);

    private protected int[] LayoutOf(string service) =>
        [.. World.Machines.Select(machine => machine.Executor.Serving.Count(task => task.ServiceName == service))];

    private protected string ErrorOf(string service) => Tasks.First(task => task.ServiceName == service && task.IsPending).Status.Error;
}

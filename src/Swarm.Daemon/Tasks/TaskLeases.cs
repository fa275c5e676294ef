using Swarm.Agent;
using Swarm.Engine.Containers;
using Swarm.Linux;

namespace Swarm.Daemon.Tasks;

/// <summary>Gives the leases of the cluster's tasks to their containers in this node's engine.</summary>
internal sealed class TaskLeases(ContainerEngine engine) : ITaskLeases
{
    public TimeSpan Now => BootClock.Now;

    public IEnumerable<string> List() =>
        engine.Containers.Where(engine.Leases.Has).Select(container => TaskContainer.TaskIdOf(container.Record)).OfType<string>();

    public void Set(string taskId, TimeSpan? end)
    {
        if (TaskContainer.Find(engine, taskId) is { } container)
        {
            engine.Leases.Set(container, end);
        }
    }

    public bool IsEnforced(string taskId) => TaskContainer.Find(engine, taskId) is { } container && ContainerLeases.IsEnforced(container);
}

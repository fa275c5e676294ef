using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Users scale a service to zero to have its data to themselves, but a node that is only cut off still runs its tasks.</summary>
public static class LastTasks
{
    /// <summary>Names those tasks before the change, which deletes their records.</summary>
    public static IEnumerable<string> Notices(StoreView view, ServiceSpec spec)
    {
        if (spec is not { Mode: ServiceMode.Replicated, Replicas: 0 } || view.Services.FindByName(spec.Annotations.Name) is not { } service)
        {
            return [];
        }

        return from task in view.TasksOfService(service.Id)
            where NodeHealth.HasContainer(task)
            let node = view.Nodes.Find(task.NodeId)
            where node is not null && NodeHealth.IsLost(node)
            select $"{spec.Annotations.Name}.{task.Slot} may still run: its node {TerminalText.Printable(node.Description.Hostname)} "
                + "is down, and stops it when it returns";
    }
}

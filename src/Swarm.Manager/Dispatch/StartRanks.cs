using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Says how urgent the start of a task is: by the number of its service's tasks that run, or have a lower slot.</summary>
internal sealed class StartRanks(StoreView view)
{
    private readonly Dictionary<string, Dictionary<string, int>> _byService = [];

    /// <summary>The lowest rank starts first. Each node has one task of a global service, so none comes before it.</summary>
    internal int Of(SwarmTask task)
    {
        if (task.Slot == 0 || task.Status.State >= TaskState.Running || task.DesiredState > TaskState.Running)
        {
            return 0;
        }

        if (!_byService.TryGetValue(task.ServiceId, out var ranks))
        {
            _byService[task.ServiceId] = ranks = view.TasksOfService(task.ServiceId)
                .Where(other => other.DesiredState <= TaskState.Running && !other.Status.State.IsTerminal())
                .OrderBy(other => (other.Status.State != TaskState.Running, other.Slot))
                .Index()
                .ToDictionary(other => other.Item.Id, other => other.Index);
        }

        return ranks.GetValueOrDefault(task.Id);
    }
}

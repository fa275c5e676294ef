using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Finds tasks that may be waiting for each other: their names lead to them only when they are healthy.</summary>
internal static class WaitingMembers
{
    internal const string Topic = "discovery";

    /// <summary>The tasks that have not been healthy, by service.</summary>
    private static readonly TableIndex<SwarmTask> Unproven = new(task =>
        task.Status.State == TaskState.Starting || WasNeverHealthy(task) ? [task.ServiceId] : []
    );

    /// <summary>Longer than the first health check takes by default.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(45);

    internal static IEnumerable<Condition> Of(StoreView view, DateTimeOffset now) =>
        from service in view.Tasks.In(Unproven).Keys.Select(view.Services.Find)
        where service is { Job: null }
        from task in Stuck(view, service, now)
        from target in task.Spec.Networks
        group task by target.Target into neighbours
        let members = MembersAmong([.. neighbours])
        let network = view.Networks.Find(neighbours.Key)?.Annotations.Name
        where network is not null && members.Count > 0
        select Condition.Warning(
            Topic,
            network,
            $"no task of {string.Join(", ", members.Select(task => task.ServiceName).Distinct().Order())} becomes healthy",
            DiscoveryLabel.Hint
        );

    /// <summary>Returns the tasks that have a peer: another task of their service, or one that they name and that names them.</summary>
    internal static List<SwarmTask> MembersAmong(List<SwarmTask> stuck)
    {
        var services = stuck.GroupBy(task => task.ServiceName).Select(tasks => tasks.ToList()).ToList();
        return [.. services.Where(tasks => tasks.Count > 1 || HasPartner(tasks[0])).SelectMany(tasks => tasks)];

        bool HasPartner(SwarmTask task) =>
            services.Exists(other => other[0].ServiceName != task.ServiceName && Names(task, other[0]) && Names(other[0], task));
    }

    /// <summary>Within a stack, a service is also known by its name without the prefix.</summary>
    private static bool Names(SwarmTask task, SwarmTask other)
    {
        var (container, name) = (task.Spec.Container, other.ServiceName.Split('_')[^1]);
        return container.Env.Concat(container.Command).Concat(container.Args).Any(text => text.Contains(name, StringComparison.Ordinal));
    }

    private static List<SwarmTask> Stuck(StoreView view, Service service, DateTimeOffset now)
    {
        var tasks = view.TasksOfService(service.Id);
        if (DiscoveryLabel.IncludesStarting(service.Spec.Annotations.Labels) || tasks.Any(task => task.Status.State == TaskState.Running))
        {
            return [];
        }

        var isStuck = tasks.Any(task =>
            (task.Status.State == TaskState.Starting && now - task.Meta.UpdatedAt > Patience)
            || (task.SpecVersion == service.SpecVersion && WasNeverHealthy(task))
        );
        return [.. tasks.Where(task => isStuck && task.DesiredState <= TaskState.Running)];
    }

    private static bool WasNeverHealthy(SwarmTask task) => task.Status.Obstacle == TaskObstacle.Unhealthy && task.Uptime == TimeSpan.Zero;
}

using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Dependencies;

/// <summary>Finds the services that depend on another, so that a loop can reconsider them when it changes.</summary>
internal static class Dependents
{
    private static readonly TableIndex<Service> ByDependency = new(service => DependencyLabel.In(service.Spec).Select(one => one.Service));

    /// <summary>Returns the ids of the services to reconsider after a change.</summary>
    internal static IEnumerable<string> Of(StoreView view, StoreChange change) =>
        change.Object switch
        {
            Service service when HasOtherGate(change.Old as Service, service) => Of(view, service.Spec.Annotations.Name).Append(service.Id),
            Service service => Of(view, service.Spec.Annotations.Name),
            SwarmTask task when (change.Old as SwarmTask)?.Status.State != (change.New as SwarmTask)?.Status.State => Of(
                view,
                task.ServiceName
            ),
            // The tasks of a node that returns are healthy again without a report.
            Node node when NodeHealth.IsLost(change.Old as Node) && !NodeHealth.IsLost(change.New as Node) => view.TasksOnNode(node.Id)
                .SelectMany(task => Of(view, task.ServiceName)),
            _ => [],
        };

    private static bool HasOtherGate(Service? old, Service service) =>
        old?.Admitted != service.Admitted
        || !DependencyLabel.In(service.Spec).SequenceEqual(old is null ? [] : DependencyLabel.In(old.Spec));

    /// <summary>This runs for each step of each task, and most services have no dependents.</summary>
    private static IEnumerable<string> Of(StoreView view, string name)
    {
        var dependents = view.Services.In(ByDependency);
        return dependents.CountOf(name) == 0 ? [] : dependents[name].Select(service => service.Id);
    }
}

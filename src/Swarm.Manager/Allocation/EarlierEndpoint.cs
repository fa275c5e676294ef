using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Allocation;

/// <summary>Finds the addresses and ports that an update has dropped, but that the tasks which it has not replaced still need.</summary>
internal static class EarlierEndpoint
{
    /// <param name="wanted">The networks on which the current spec has a virtual IP.</param>
    internal static List<string> Networks(StoreView view, Service service, List<string> wanted) =>
        [
            .. service
                .Endpoint.VirtualIps.Select(address => address.NetworkId)
                .Except(wanted)
                .Where(id => service.Spec.Endpoint?.Mode != ResolutionMode.DnsRoundRobin && view.Networks.Find(id) is not null)
                .Where(id => LiveTasks(view, service).Any(task => Uses(task, id))),
        ];

    /// <summary>A published port leads to the same port of all tasks, so it changes when most of them have been replaced.</summary>
    internal static bool KeepsPorts(StoreView view, Service service)
    {
        if (
            service is not { Job: null, Spec.Endpoint.Ports: { IsDefaultOrEmpty: false } ports }
            || service.UpdateStatus is { State: UpdateState.Completed or UpdateState.RollbackCompleted, FailedSlots.IsEmpty: true }
            || service.Endpoint.Spec.Ports.All(port => port.PublishMode != PublishMode.Ingress || ports.Contains(port))
        )
        {
            return false;
        }

        var current = Essence(service.Spec.Task);
        var tasks = LiveTasks(view, service).ToLookup(task => Codec.AreEqual(Essence(task.Spec), current));
        return tasks[false].Any() && tasks[false].Count() >= tasks[true].Count(task => task.Status.State == TaskState.Running);
    }

    /// <summary>Returns the ports that are kept. The spec of an update's rollback also has those that were changed meanwhile.</summary>
    internal static EndpointSpec Ports(Service service) =>
        service is { Update: { Kind: UpdateKind.Update, Phase: not UpdatePhase.Completed } update, PreviousSpec: { } previous }
        && update.From == service.History.Previous
            ? previous.Endpoint ?? new()
            : service.Endpoint.Spec;

    /// <summary>Tasks may keep running with other constraints, and a service may name its networks outside their spec.</summary>
    private static TaskSpec Essence(TaskSpec spec) => ComparableSpec.Of(spec) with { Placement = new(), Networks = [] };

    private static IEnumerable<SwarmTask> LiveTasks(StoreView view, Service service) =>
        view.TasksOfService(service.Id).Where(task => task is { DesiredState: <= TaskState.Running, JobIteration: null });

    private static bool Uses(SwarmTask task, string networkId) =>
        task.Spec.Networks.Any(network => network.Target == networkId) || task.Networks.Any(network => network.NetworkId == networkId);
}

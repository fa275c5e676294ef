using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control.Requests;

/// <summary>Finds the services that refer to something, without reading the others.</summary>
public static class ServiceLookup
{
    private static readonly TableIndex<Service> ByOrigin = new(service => [service.Run?.ServiceId]);
    private static readonly TableIndex<Service> ByStack = new(service => [StackName.Of(service.Spec.Annotations.Labels)]);
    private static readonly TableIndex<Service> ByPort = new(service =>
        (service.Spec.Endpoint?.Ports ?? []).Concat(service.Endpoint.Ports).Select(port => $"{port.PublishedPort}")
    );

    /// <summary>Returns the commands of `service run` for a service.</summary>
    internal static IEnumerable<Service> RunsOf(this StoreView view, string serviceId) => view.Services.In(ByOrigin)[serviceId];

    public static IEnumerable<Service> ServicesOfStack(this StoreView view, string stack) => view.Services.In(ByStack)[stack];

    /// <summary>Returns the services that have or ask for these ports, in any protocol and mode.</summary>
    internal static IEnumerable<Service> PublishersOf(this StoreView view, params IEnumerable<int> ports) =>
        ports.SelectMany(port => view.Services.In(ByPort)[$"{port}"]).DistinctBy(service => service.Id);
}

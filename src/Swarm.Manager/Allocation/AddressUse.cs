using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Allocation;

/// <summary>How many addresses a network has, and how many its services, tasks and nodes hold or wait for.</summary>
internal sealed record AddressUse(Network Network, long Capacity, long Demand)
{
    /// <summary>Stands for the id of the ingress network, which a service does not know.</summary>
    private const string AnyIngress = "the ingress network";

    private static readonly TableIndex<Service> ServicesByNetwork = new(service =>
        HasVirtualIps(service) ? NetworksOf(service.Spec, AnyIngress) : []
    );
    private static readonly TableIndex<SwarmTask> TasksByNetwork = new(task =>
        AddressClaims.Waits(task) || !AddressClaims.Holds(task) ? [] : task.Networks.Select(attachment => attachment.NetworkId)
    );
    private static readonly TableIndex<SwarmTask> Unallocated = TableIndex<SwarmTask>.Where(AddressClaims.Waits);

    internal string Name => $"{Network.Annotations.Name} ({string.Join(", ", Network.Pools.Select(pool => pool.Subnet))})";

    /// <summary>Returns the use of all networks that have addresses, by network id.</summary>
    internal static Dictionary<string, AddressUse> Of(StoreView view)
    {
        var ingress = NetworkNeeds.IngressOf(view)?.Id;
        var waiting = view.Tasks.In(Unallocated).SelectMany(task => NetworksOf(task, view, ingress)).CountBy(id => id).ToDictionary();
        return view
            .Networks.Where(network => !network.Pools.IsEmpty)
            .ToDictionary(
                network => network.Id,
                network => new AddressUse(network, new NetworkAddresses(network).Free, DemandOf(network.Id))
            );

        long DemandOf(string id) =>
            waiting.GetValueOrDefault(id)
            + view.Tasks.In(TasksByNetwork).CountOf(id)
            + view.Services.In(ServicesByNetwork).CountOf(id)
            + (id == ingress ? view.Nodes.Count + view.Services.In(ServicesByNetwork).CountOf(AnyIngress) : 0);
    }

    /// <summary>Returns the networks on which each task of the spec needs an address.</summary>
    internal static IEnumerable<string> NetworksOf(ServiceSpec spec, string? ingress)
    {
        var requested = NetworkNeeds.Requested(spec).Select(network => network.Target);
        return ingress is not null && NetworkNeeds.NeedsIngress(spec) ? requested.Append(ingress) : requested;
    }

    private static IEnumerable<string> NetworksOf(SwarmTask task, StoreView view, string? ingress)
    {
        if (view.Services.Find(task.ServiceId) is { } service)
        {
            var inherited =
                NodeHealth.AwaitedPredecessorOf(view, task) is { } predecessor && !NodeHealth.IsStopped(view, predecessor)
                    ? predecessor.Networks
                    : [];
            return NetworksOf(service.Spec, ingress).Except(inherited.Select(attachment => attachment.NetworkId));
        }

        return task.Networks.Select(attachment => attachment.NetworkId);
    }

    internal static bool HasVirtualIps(Service service) =>
        !service.PendingDelete && service.Spec.Endpoint?.Mode != ResolutionMode.DnsRoundRobin;
}

using Swarm.Manager.Allocation;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Refuses a stack whose services could not all get addresses.</summary>
public static class AddressRoom
{
    private const int SmallestPrefix = 24;

    /// <summary>A change that needs no more addresses than before is allowed, so that a shortage never prevents a repair.</summary>
    /// <param name="after">The state with the stack's new specs.</param>
    /// <exception cref="ControlException">A network is too small.</exception>
    public static void Ensure(StoreView before, StoreView after)
    {
        var earlier = Planned(before).ToDictionary(use => use.Network.Id, use => use.Demand);
        var problems = Planned(after)
            .Where(use => use.Demand > use.Capacity && use.Demand > earlier.GetValueOrDefault(use.Network.Id))
            .Select(use => $"network {use.Name} has {use.Capacity} addresses, and would need {use.Demand}. {Remedy(use, before, after)}")
            .ToList();
        if (problems.Count > 0)
        {
            throw ControlException.Invalid(string.Join('\n', problems));
        }
    }

    /// <summary>Returns the use of all networks that have addresses, once each service has the tasks that its spec asks for.</summary>
    internal static IEnumerable<AddressUse> Planned(StoreView view)
    {
        var ingress = NetworkNeeds.IngressOf(view)?.Id;
        var services = view
            .Services.Where(service => !service.PendingDelete)
            .SelectMany(service => AddressUse.NetworksOf(service.Spec, ingress), (service, id) => (Id: id, Service: service))
            .ToLookup(one => one.Id, one => one.Service);
        var containers = view
            .Tasks.Where(task => task.Spec.Attached is not null && !task.Status.State.IsTerminal())
            .SelectMany(task => task.Networks)
            .ToLookup(attachment => attachment.NetworkId);
        return view
            .Networks.Where(network => !network.Pools.IsEmpty)
            .Select(network => new AddressUse(network, new NetworkAddresses(network).Free, DemandOf(network.Id)));

        // The tasks of jobs end, so they can take turns with one address.
        long DemandOf(string id) =>
            services[id].Count(AddressUse.HasVirtualIps)
            + services[id].Sum(service => LastingTasksOf(service.Spec))
            + (services[id].Any(service => service.Spec.Mode.IsJob()) ? 1 : 0)
            + containers[id].Count()
            + (id == ingress ? view.Nodes.Count : 0);

        long LastingTasksOf(ServiceSpec spec) =>
            spec.Mode switch
            {
                ServiceMode.Replicated => int.CreateSaturating(spec.Replicas),
                ServiceMode.Global => view.Nodes.Where(NodeHealth.TakesTasks).Count(EligibleNodes.Of(spec.Task)),
                _ => 0,
            };
    }

    private static string Remedy(AddressUse use, StoreView before, StoreView after)
    {
        if (LargerSubnet(use, after) is not { } subnet)
        {
            return "Run fewer tasks on it, because the cluster's address pool has no free subnet of that size";
        }

        var stack = use.Network.Annotations.Labels.GetValueOrDefault(StackName.Label);
        if (stack is null)
        {
            return $"Run fewer tasks on it, or remove it and create it again with --subnet {subnet}";
        }

        var exists = before.Networks.Find(use.Network.Id) is not null;
        return $"Write `ipam: {{config: [{{subnet: {subnet}}}]}}` for it under `networks` in the compose file"
            + (exists ? $". It exists, so run `swarm stack rm {stack}`, which keeps the volumes, before you deploy again" : "");
    }

    /// <summary>Returns a free subnet with twice the addresses, because an update may start new tasks before it stops old ones.</summary>
    private static string? LargerSubnet(AddressUse use, StoreView view)
    {
        var prefix = Math.Clamp(32 - (int)Math.Ceiling(Math.Log2(2.0 * use.Demand)), 0, SmallestPrefix);
        var others = view.Networks.Where(network => network.Id != use.Network.Id).SelectMany(network => network.Pools);
        var ofNodes = view.Nodes.SelectMany(node => node.Description.Subnets);
        var taken = DefaultSubnets.Parse(others.Select(pool => pool.Subnet)).ToList();
        return DefaultSubnets
            .Of((view.Cluster ?? new Cluster()) with { SubnetSize = prefix }, ofNodes, isIngress: false)
            .Where(subnet => !taken.Exists(subnet.Overlaps))
            .Select(subnet => subnet.ToString())
            .FirstOrDefault();
    }
}

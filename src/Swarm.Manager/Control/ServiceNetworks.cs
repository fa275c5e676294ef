using System.Collections.Immutable;
using Swarm.Manager.Allocation;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Resolves and checks the networks that a service's spec refers to.</summary>
internal static class ServiceNetworks
{
    /// <summary>Returns the spec with network ids in place of names. Predefined networks keep their names.</summary>
    /// <param name="localNetwork">See <see cref="ServiceControl"/>.</param>
    /// <exception cref="ControlException">A network does not exist or is local to a node.</exception>
    internal static ServiceSpec Resolve(StoreView view, ServiceSpec spec, Func<string, string?>? localNetwork)
    {
        var networks = Resolve(view, spec.Networks, localNetwork);
        var taskNetworks = Resolve(view, spec.Task.Networks, localNetwork);
        return networks == spec.Networks && taskNetworks == spec.Task.Networks
            ? spec
            : spec with
            {
                Networks = networks,
                Task = spec.Task with { Networks = taskNetworks },
            };
    }

    /// <exception cref="ControlException">The networks of the spec are not available in this cluster.</exception>
    internal static void Check(StoreView view, ServiceSpec spec)
    {
        foreach (var target in NetworkNeeds.Requested(spec).Select(network => network.Target))
        {
            if (view.Networks.Find(target) is not { } network)
            {
                throw ControlException.NotFound($"network {target} not found");
            }

            if (network.Ingress)
            {
                throw ControlException.Invalid(
                    $"Service cannot be explicitly attached to the ingress network \"{network.Annotations.Name}\""
                );
            }
        }

        if (NetworkNeeds.NeedsIngress(spec) && NetworkNeeds.IngressOf(view) is null && view.Cluster is { NetworksCreated: > 0 })
        {
            throw ControlException.FailedPrecondition(NetworkNeeds.NoIngress);
        }
    }

    private static ImmutableArray<NetworkAttachmentConfig> Resolve(
        StoreView view,
        ImmutableArray<NetworkAttachmentConfig> networks,
        Func<string, string?>? localNetwork
    ) =>
        networks.IsDefaultOrEmpty
        || networks.All(network => NetworkNeeds.IsPredefined(network.Target) || view.Networks.Find(network.Target) is not null)
            ? networks
            : [.. networks.Select(network => network with { Target = TargetOf(view, network.Target, localNetwork) })];

    private static string TargetOf(StoreView view, string input, Func<string, string?>? localNetwork)
    {
        if (NetworkNeeds.IsPredefined(input))
        {
            return input;
        }

        if (NetworkLookup.TryFind(view, input) is { } network)
        {
            return network.Id;
        }

        return localNetwork?.Invoke(input) switch
        {
            null => throw ControlException.NotFound($"network {input} not found"),
            { } name when NetworkNeeds.IsPredefined(name) => name,
            { } name => throw new ControlException(
                403,
                $"The network {name} cannot be used with services. Only networks scoped to the swarm can be "
                    + "used, such as those created with the overlay driver."
            ),
        };
    }
}

using System.Collections.Immutable;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Allocation;

// Virtual IPs and published ports of services.
internal sealed partial class AllocationLoop
{
    /// <summary>
    /// Key in <c>_waiting</c> for services that wait for a published port rather than for a network's address.
    /// </summary>
    private const string Ports = "ports";
    private const string Ingress = "ingress";

    /// <summary>
    /// Result of the last allocation by service, with the version of the record that it is based on. An empty problem
    /// means success.
    /// </summary>
    private readonly Dictionary<string, (long Version, string Problem)> _endpoints = new(StringComparer.Ordinal);

    /// <summary>Services that keep a part of their <see cref="EarlierEndpoint"/>, until their tasks have changed.</summary>
    private readonly HashSet<string> _keeping = new(StringComparer.Ordinal);

    /// <summary>
    /// Assigns the virtual IPs and ports that the service's spec requests. Returns why this is impossible, an empty
    /// string on success, or <c>null</c> if the batch is full.
    /// </summary>
    private string? AllocateEndpoint(Service service, StoreView view, ChangeBatch batch)
    {
        if (_endpoints.TryGetValue(service.Id, out var known) && known.Version == service.Meta.Version)
        {
            return known.Problem;
        }

        if (service.PendingDelete)
        {
            return "";
        }

        var networks = NetworksWithVirtualIps(service.Spec, view, out var problem);
        if (problem.Length > 0)
        {
            WaitFor(Ingress, service.Id);
        }

        var touched =
            NetworkNeeds.IngressOf(view) is { } ingress && NetworkNeeds.NeedsIngress(service.Spec)
                ? networks.Append(ingress.Id).Distinct()
                : networks;
        if (!HasRoom(batch, 1, touched))
        {
            return null;
        }

        var endpoint = problem.Length == 0 ? TryAllocate(service, networks, view, out problem) : null;
        var allocated = endpoint is null ? service : GuardedPorts.WithEndpoint(service, endpoint);
        var hasOtherExceptions = allocated.EarlierPorts?.Length != service.EarlierPorts?.Length;
        if (hasOtherExceptions || !Codec.AreEqual(allocated.Endpoint, service.Endpoint))
        {
            _touched.UnionWith(touched);
            batch.Update(allocated);
        }

        _endpoints[service.Id] = (service.Meta.Version, problem);
        return problem;
    }

    private List<string> NetworksWithVirtualIps(ServiceSpec spec, StoreView view, out string problem)
    {
        problem = "";
        if (spec.Endpoint?.Mode == ResolutionMode.DnsRoundRobin)
        {
            return [];
        }

        var networks = NetworkNeeds
            .Requested(spec)
            .Select(network => network.Target)
            .Where(id => view.Networks.Find(id) is { IsNodeLocal: false })
            .ToList();
        if (NetworkNeeds.NeedsIngress(spec))
        {
            if (NetworkNeeds.IngressOf(view) is { } ingress)
            {
                networks.Add(ingress.Id);
            }
            else
            {
                problem = NetworkNeeds.NoIngress;
            }
        }

        return networks;
    }

    /// <summary>
    /// Keeps existing addresses and dynamically chosen ports while the spec requests them, so that an update does not
    /// change them.
    /// </summary>
    private ServiceEndpoint? TryAllocate(Service service, List<string> networks, StoreView view, out string problem)
    {
        problem = "";
        var (earlier, keepsPorts) = (EarlierEndpoint.Networks(view, service, networks), EarlierEndpoint.KeepsPorts(view, service));
        if (earlier.Count > 0 || keepsPorts)
        {
            _keeping.Add(service.Id);
        }

        var addresses = service
            .Endpoint.VirtualIps.Where(one => networks.Contains(one.NetworkId) || earlier.Contains(one.NetworkId))
            .ToImmutableArray();
        foreach (var id in networks.Where(id => addresses.All(one => one.NetworkId != id)))
        {
            if (_ledger.Find(id) is not { } ipam)
            {
                continue;
            }

            if (_ledger.Take(ipam, service.Id, []) is not { } taken)
            {
                _ledger.Undo(service.Id);
                WaitFor(id, service.Id);
                problem = ipam.Exhausted;
                return null;
            }

            addresses = [.. addresses, .. taken.Select(address => new VirtualIp { NetworkId = id, Address = address })];
        }

        var spec = keepsPorts ? EarlierEndpoint.Ports(service) : service.Spec.Endpoint ?? new EndpointSpec();
        if (
            _ports.Take(
                service.Id,
                spec.Ports,
                service.Endpoint.Ports,
                id => view.Services.Find(id)?.Spec.Annotations.Name ?? id,
                out problem
            )
            is not { } ports
        )
        {
            _ledger.Undo(service.Id);
            WaitFor(Ports, service.Id);
            return null;
        }

        return new ServiceEndpoint
        {
            Spec = spec,
            Ports = ports,
            VirtualIps = addresses,
        };
    }
}

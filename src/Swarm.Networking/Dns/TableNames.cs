using System.Collections.Immutable;
using System.Net;
using Swarm.Model;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Dns;

/// <summary>
/// Reads the names of an overlay network from its table. A service's name and aliases resolve to its virtual IPs, or to
/// its running tasks if it has none. With the prefix <c>tasks.</c>, they always resolve to the tasks.
/// </summary>
internal static class TableNames
{
    private const string TasksPrefix = "tasks.";

    public static NetworkNames Of(NetworkTable table)
    {
        var serving = TableServices.Serving(table);
        var reachable = table.Endpoints.Values.Where(endpoint => !endpoint.IsUnreachable);
        var endpoints = reachable.Select(endpoint => new NameTarget(endpoint.Names, [.. TableServices.Addresses(endpoint)])
        {
            Stack = table.Services.GetValueOrDefault(endpoint.ServiceId)?.Stack ?? "",
        });
        var services = table
            .Services.Where(pair => pair.Value.Names.Length > 0)
            .SelectMany(pair => Targets(pair.Value, [.. serving[pair.Key].SelectMany(TableServices.Addresses)]));
        return new NetworkNames(table.Network.Annotations.Name).With(endpoints).With(services);
    }

    private static NameTarget[] Targets(NetworkService service, ImmutableArray<IPAddress> tasks)
    {
        var virtuals = service.VirtualIps.Select(IPAddress.Parse).ToImmutableArray();
        return
        [
            new(service.Names, virtuals.IsEmpty ? tasks : virtuals) { Stack = service.Stack, IsService = true },
            new([.. service.Names.Select(name => TasksPrefix + name)], tasks) { Stack = service.Stack, IsService = true },
        ];
    }
}

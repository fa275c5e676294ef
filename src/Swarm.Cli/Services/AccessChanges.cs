using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Cli.Services;

/// <summary>Finds the services of release 1.4 that <see cref="Protection"/> would refuse if they were new.</summary>
internal static class AccessChanges
{
    internal static IEnumerable<(string Service, string Text)> Of(IEnumerable<Api.Wire.ServiceSpec> services)
    {
        var specs = services.Select(Read).ToList();
        var protection = new Protection(specs.SelectMany(Entrance.GuardedIn).Where(entrance => entrance.IsSite));
        foreach (var spec in specs)
        {
            if (protection.RefusalOfChange(spec, new()) is { } reason)
            {
                yield return (spec.Annotations.Name, $"continues, but is refused if it is created again: {reason}");
            }
        }
    }

    /// <summary>Reads only what the rules for access need.</summary>
    private static ServiceSpec Read(Api.Wire.ServiceSpec spec)
    {
        var ports =
            from port in spec.EndpointSpec?.Ports ?? []
            select new PortConfig
            {
                Protocol = Enum.TryParse<PortProtocol>(port.Protocol, ignoreCase: true, out var protocol) ? protocol : PortProtocol.Tcp,
                PublishedPort = (int)(port.PublishedPort ?? 0),
                TargetPort = (int)(port.TargetPort ?? 0),
                PublishMode = port.PublishMode == "host" ? PublishMode.Host : PublishMode.Ingress,
            };
        return new()
        {
            Annotations = new() { Name = spec.Name ?? "", Labels = Sorted(spec.Labels) },
            Task = new() { Container = new() { Labels = Sorted(spec.TaskTemplate?.ContainerSpec?.Labels) } },
            Endpoint = new() { Ports = [.. ports] },
        };
    }

    private static ImmutableSortedDictionary<string, string> Sorted(IEnumerable<KeyValuePair<string, string?>>? labels) =>
        (labels ?? []).ToImmutableSortedDictionary(label => label.Key, label => label.Value ?? "", StringComparer.Ordinal);
}

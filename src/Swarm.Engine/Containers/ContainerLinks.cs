using System.Globalization;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>
/// `--link TARGET[:ALIAS]`. On the default network a link adds lines to /etc/hosts and environment variables. On other
/// networks it is a name that only the linking container resolves.
/// </summary>
internal static class ContainerLinks
{
    /// <exception cref="EngineException">400: a link is not TARGET or TARGET:ALIAS.</exception>
    public static IEnumerable<(string Target, string Alias)> Read(IEnumerable<string>? links) =>
        (links ?? []).Select(link =>
        {
            var parts = link.Split(':');
            var target = parts[0].TrimStart('/');
            var alias = parts.Length == 2 ? parts[1] : target;
            return parts.Length <= 2 && target.Length > 0 && alias.Length > 0
                ? (target, alias[(alias.LastIndexOf('/') + 1)..])
                : throw EngineException.BadRequest($"bad format for links: {link}");
        });

    /// <exception cref="EngineException">400: the network mode does not allow links, or a link names no
    /// container.</exception>
    public static void Check(HostConfig host, ContainerIndex containers)
    {
        if (host.Links is not { Count: > 0 })
        {
            return;
        }

        const string withHost =
            "conflicting options: host type networking can't be used with links. This would result in undefined behavior";
        if (host.NetworkMode == "host" || SharedNamespaces.ContainerOf(host.NetworkMode) is not null)
        {
            throw EngineException.BadRequest(
                host.NetworkMode == "host"
                    ? withHost
                    : "conflicting options: container type network can't be used with links. This would result in undefined behavior"
            );
        }

        // On user-defined networks a link is only a name, and its target may be created later.
        var needsTarget = ContainerNetworks.Mode(host.NetworkMode) is "bridge" or "none";
        foreach (var (target, _) in Read(host.Links).Where(_ => needsTarget))
        {
            var linked = Owner(target, name =>
                containers.TryGet(name)
                ?? throw EngineException.BadRequest($"could not get container for {name}: No such container: {name}")
            );
            if (linked.Record.HostConfig.NetworkMode == "host")
            {
                throw EngineException.BadRequest(withHost);
            }
        }
    }

    /// <summary>Returns the containers that a container on the default network is linked to.</summary>
    /// <exception cref="EngineException">409: a linked container is not running, or not on that network.</exception>
    public static IReadOnlyList<(Container Target, string Alias)> Resolve(ContainerRecord record, Func<string, Container> find) =>
        !HasLinks(record)
            ? []
            :
            [
                .. Read(record.HostConfig.Links)
                    .Select(link =>
                        Owner(link.Target, find) switch
                        {
                            { State.IsRunning: false } => throw EngineException.Conflict(
                                $"Cannot link to a non running container: /{link.Target} AS /{record.Name}/{link.Alias}"
                            ),
                            var target when AddressOf(target) is null => throw EngineException.Conflict(
                                $"container {target.Id} not attached to default bridge network"
                            ),
                            var target => (target, link.Alias),
                        }
                    ),
            ];

    /// <summary>Returns whether the container has links on the default network.</summary>
    public static bool HasLinks(ContainerRecord record) =>
        ContainerNetworks.Mode(record.HostConfig.NetworkMode) == "bridge"
        && record.HostConfig.Links is { Count: > 0 }
        && ContainerNetworks.Of(record).ContainsKey("bridge");

    /// <summary>
    /// Returns the container that owns the network namespace of the named container, which may have joined another's.
    /// </summary>
    public static Container Owner(string name, Func<string, Container> find)
    {
        var container = find(name);
        return SharedNamespaces.ContainerOf(container.Record.HostConfig.NetworkMode) is { } donor ? Owner(donor, find) : container;
    }

    /// <summary>
    /// Returns the link names of all containers on the default network: /NAME/ALIAS by the id of the target.
    /// </summary>
    public static ILookup<string, string> Names(IEnumerable<Container> containers, ContainerIndex index) =>
        containers
            .Where(container =>
                container.Record.HostConfig.Links is { Count: > 0 }
                && ContainerNetworks.Mode(container.Record.HostConfig.NetworkMode) == "bridge"
            )
            .SelectMany(container =>
                Read(container.Record.HostConfig.Links)
                    .Select(link => (Id: index.TryGet(link.Target)?.Id ?? "", Name: $"/{container.Record.Name}/{link.Alias}"))
            )
            .ToLookup(link => link.Id, link => link.Name);

    /// <summary>
    /// Returns the lines of /etc/hosts for linked containers, each with the alias, the hostname and the name.
    /// </summary>
    public static IEnumerable<string> HostLines(IEnumerable<(Container Target, string Alias)> links) =>
        links
            .Where(link => AddressOf(link.Target) is not null)
            .Select(link =>
            {
                var (config, name) = (link.Target.Record.Config, link.Target.Record.Name);
                var names = new[] { link.Alias, config.Hostname ?? "", name }.Where(one => one.Length > 0).Distinct();
                return $"{AddressOf(link.Target)}\t{string.Join(' ', names)}";
            });

    /// <summary>Returns the variables that Docker sets for links: ALIAS_NAME, ALIAS_PORT..., ALIAS_ENV_...</summary>
    public static IEnumerable<string> Environment(ContainerRecord record, IEnumerable<(Container Target, string Alias)> links) =>
        links.SelectMany(link =>
        {
            var prefix = link.Alias.ToUpperInvariant().Replace('-', '_');
            List<string> variables = [];
            var address = AddressOf(link.Target);
            var ports = (link.Target.Record.Config.ExposedPorts?.Keys ?? Enumerable.Empty<string>())
                .Select(PortRequests.Parse)
                .OrderBy(port => port.Protocol == "tcp" ? 0 : 1)
                .ThenBy(port => port.Port)
                .ToList();
            foreach (var (index, (port, protocol)) in ports.Index())
            {
                var number = port.ToString(CultureInfo.InvariantCulture);
                var name = $"{prefix}_PORT_{number}_{protocol.ToUpperInvariant()}";
                if (index == 0)
                {
                    variables.Add($"{prefix}_PORT={protocol}://{address}:{number}");
                }

                variables.AddRange([
                    $"{name}={protocol}://{address}:{number}",
                    $"{name}_ADDR={address}",
                    $"{name}_PORT={number}",
                    $"{name}_PROTO={protocol}",
                ]);
            }

            variables.Add($"{prefix}_NAME=/{record.Name}/{link.Alias}");
            variables.AddRange(
                (link.Target.Record.Config.Env ?? [])
                    .Where(variable =>
                        !variable.StartsWith("PATH=", StringComparison.Ordinal) && !variable.StartsWith("HOME=", StringComparison.Ordinal)
                    )
                    .Select(variable => $"{prefix}_ENV_{variable}")
            );
            return variables;
        });

    private static string? AddressOf(Container target) =>
        target.Network?.Endpoints.FirstOrDefault(endpoint => endpoint.NetworkName == "bridge")?.Address?.ToString();
}

using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>Converts PortBindings and PublishAllPorts to the ports that the network publishes.</summary>
public static class PortRequests
{
    /// <exception cref="EngineException">400: a port is invalid.</exception>
    public static ImmutableArray<PublishedPort> Of(ContainerConfig config, HostConfig host)
    {
        var ports = ImmutableArray.CreateBuilder<PublishedPort>();
        foreach (var (key, bindings) in host.PortBindings ?? [])
        {
            var (port, protocol) = Parse(key);
            // As in Docker, a port without bindings gets a free port of the host.
            foreach (var binding in bindings is { Count: > 0 } ? bindings : [new PortBinding()])
            {
                var (first, last) = HostPorts(binding.HostPort);
                ports.Add(new PublishedPort(protocol, port, Address(binding.HostIp), first) { LastHostPort = last });
            }
        }

        if (host.PublishAllPorts)
        {
            foreach (var key in config.ExposedPorts?.Keys.Where(k => host.PortBindings?.ContainsKey(k) != true) ?? [])
            {
                var (port, protocol) = Parse(key);
                ports.Add(new PublishedPort(protocol, port, null, 0));
            }
        }

        return ports.DrainToImmutable();
    }

    /// <summary>Returns the ports of a stored container.</summary>
    internal static ImmutableArray<PublishedPort> Of(Records.ContainerRecord record) =>
        [.. Of(record.Config, record.HostConfig).Select(port => port with { IsGuarded = record.GuardedPorts.Contains(KeyOf(port)) })];

    internal static string KeyOf(PublishedPort port) => $"{port.HostPort}:{port.ContainerPort}/{port.Protocol}";

    /// <summary>Says that the host's firewall decides about the ports that other machines could reach, if it drops by default.</summary>
    internal static IEnumerable<string> Notices(ImmutableArray<PublishedPort> ports, Model.NodeFirewall? firewall)
    {
        var outer = ports
            .Where(port => port.HostAddress is null || !IPAddress.IsLoopback(port.HostAddress))
            .Select(port => $"{(port is { HostPort: > 0, LastHostPort: 0 } ? port.HostPort : "PORT")}/{port.Protocol}")
            .Distinct()
            .ToList();
        return firewall is null || outer.Count == 0 ? [] : [firewall.Notice("the host", outer)];
    }

    public static (int Port, string Protocol) Parse(string key)
    {
        var parts = key.Split('/', 2);
        var protocol = parts.Length == 2 ? parts[1].ToLowerInvariant() : "tcp";
        return
            ushort.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var port) && protocol is "tcp" or "udp" or "sctp"
            ? (port, protocol)
            : throw EngineException.BadRequest($"invalid port specification: \"{key}\"");
    }

    /// <summary>
    /// Parses a port or a range of ports. The last port is 0 for a single port, and both are 0 for any port.
    /// </summary>
    private static (int First, int Last) HostPorts(string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return (0, 0);
        }

        var ends = text.Split('-', 2);
        return
            ushort.TryParse(ends[0], NumberStyles.None, CultureInfo.InvariantCulture, out var first)
            && ushort.TryParse(ends[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var last)
            && first <= last
            ? (first, first == last ? 0 : last)
            : throw EngineException.BadRequest($"invalid port specification: \"{text}\"");
    }

    private static IPAddress? Address(string? text) =>
        string.IsNullOrEmpty(text) ? null
        : IPAddress.TryParse(text, out var address) ? address
        : throw EngineException.BadRequest($"invalid IP address: {text}");
}

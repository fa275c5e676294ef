using System.Collections.Immutable;
using System.Net;
using System.Text;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>Generates the contents of a container's /etc/hosts and /etc/resolv.conf.</summary>
internal static class NetworkFiles
{
    private const string HostGateway = "host-gateway",
        OwnNameServer = "127.0.0.11";

    /// <param name="gateways">Addresses that host-gateway stands for.</param>
    /// <param name="links">Lines for linked containers.</param>
    /// <param name="hosts">The host's own file for a container on its network; `null` for others.</param>
    public static string Hosts(
        ContainerRecord container,
        string hostname,
        IEnumerable<NetworkEndpoint> endpoints,
        IReadOnlyCollection<IPAddress> gateways,
        IEnumerable<string> links,
        string? hosts = null
    )
    {
        var text = new StringBuilder(hosts ?? "127.0.0.1\tlocalhost\n");
        if (hosts is null && !IsWithoutIPv6(container.HostConfig))
        {
            text.Append(
                "::1\tlocalhost ip6-localhost ip6-loopback\nfe00::\tip6-localnet\nff00::\tip6-mcastprefix\n"
                    + "ff02::1\tip6-allnodes\nff02::2\tip6-allrouters\n"
            );
        }

        foreach (var entry in container.HostConfig.ExtraHosts ?? [])
        {
            var separator = entry.IndexOf(':', StringComparison.Ordinal);
            var address = entry[(separator + 1)..];
            foreach (var line in address == HostGateway ? gateways.Select(gateway => gateway.ToString()) : [address.Trim('[', ']')])
            {
                text.Append(line).Append('\t').Append(entry, 0, separator).Append('\n');
            }
        }

        foreach (var line in links)
        {
            text.Append(line).Append('\n');
        }

        var names = string.IsNullOrEmpty(container.Config.Domainname) ? hostname : $"{hostname}.{container.Config.Domainname}";
        if (names.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot)
        {
            names += " " + names[..dot];
        }

        foreach (var address in endpoints.SelectMany(endpoint => new[] { endpoint.Address, endpoint.Address6 }).OfType<IPAddress>())
        {
            text.Append(address).Append('\t').Append(names).Append('\n');
        }

        return text.ToString();
    }

    /// <summary>Returns whether the container disables IPv6 on all its interfaces.</summary>
    public static bool IsWithoutIPv6(HostConfig host) => host.Sysctls?.GetValueOrDefault("net.ipv6.conf.all.disable_ipv6") == "1";

    /// <summary>Updates the lines that the engine wrote to a file, and keeps those that the container added.</summary>
    /// <param name="present">Current text of the file.</param>
    /// <param name="before">Text that the engine generated last.</param>
    /// <param name="after">Text that the engine generates now.</param>
    public static string Merge(string present, string before, string after)
    {
        var (old, updated) = (before.Split('\n'), after.Split('\n'));
        var gone = old.Except(updated).ToHashSet();
        var text = new StringBuilder();
        foreach (
            var line in present
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Where(line => !gone.Contains(line))
                .Concat(updated.Except(old))
        )
        {
            text.Append(line).Append('\n');
        }

        return text.ToString();
    }

    /// <summary>Completes the container's DNS settings with the daemon's defaults.</summary>
    public static HostConfig WithDns(HostConfig host, ContainerDefaults defaults) =>
        host with
        {
            Dns = host.Dns is { Count: > 0 } ? host.Dns : defaults.Dns,
            DnsSearch = host.DnsSearch is { Count: > 0 } ? host.DnsSearch : defaults.DnsSearch,
            DnsOptions = host.DnsOptions is { Count: > 0 } ? host.DnsOptions : defaults.DnsOptions,
        };

    /// <summary>
    /// Returns the upstream servers of the container's name server at 127.0.0.11. Those of `--dns` are queried from
    /// within the container, and the host's from the host.
    /// </summary>
    public static (ImmutableArray<IPAddress> Inside, ImmutableArray<IPAddress> Host) Upstream(HostConfig host) =>
        host.Dns is { Count: > 0 } asked ? (Addresses(asked), []) : ([], Addresses(HostResolver.Read().Servers));

    private static ImmutableArray<IPAddress> Addresses(IEnumerable<string> texts) =>
        [.. texts.Select(text => IPAddress.TryParse(text, out var address) ? address : null).OfType<IPAddress>()];

    /// <exception cref="EngineException">400: an entry is not name:address.</exception>
    public static void CheckExtraHosts(HostConfig host)
    {
        foreach (var entry in host.ExtraHosts ?? [])
        {
            var separator = entry.IndexOf(':', StringComparison.Ordinal);
            if (
                separator <= 0
                || (entry[(separator + 1)..] != HostGateway && !IPAddress.TryParse(entry[(separator + 1)..].Trim('[', ']'), out _))
            )
            {
                throw EngineException.BadRequest($"bad format for add-host: \"{entry}\"");
            }
        }
    }

    /// <summary>Generates resolv.conf from the host's settings and those of the container, which take precedence.</summary>
    /// <param name="sandbox">`null` if the container shares the host's network.</param>
    public static string ResolvConf(HostConfig host, NetworkSandbox? sandbox, HostResolver resolver)
    {
        var servers =
            sandbox is { HasNameServer: true } ? [OwnNameServer]
            : host.Dns is { Count: > 0 } asked ? asked
            : sandbox is { Endpoints.IsEmpty: false }
                ? resolver.ReachableServers(hasIPv6: sandbox.Endpoints.Any(endpoint => endpoint.Address6 is not null))
            : resolver.Servers;
        var search = host.DnsSearch is { Count: > 0 } ? host.DnsSearch : resolver.Search;
        var options = host.DnsOptions is { Count: > 0 } ? host.DnsOptions : resolver.Options;
        if (sandbox is { HasNameServer: true } && !options.Any(option => option.StartsWith("ndots:", StringComparison.Ordinal)))
        {
            options = [.. options, "ndots:0"]; // names without a dot are resolved as they are before the search domains are tried
        }

        var text = new StringBuilder();
        foreach (var server in servers)
        {
            text.Append("nameserver ").Append(server).Append('\n');
        }

        if (search.Count > 0 && search is not ["."])
        {
            text.Append("search ").AppendJoin(' ', search).Append('\n');
        }

        if (options.Count > 0)
        {
            text.Append("options ").AppendJoin(' ', options).Append('\n');
        }

        return text.ToString();
    }
}

using System.Net;
using Swarm.Api.Wire;

namespace Swarm.Cli.Migration;

/// <summary>Copies the networks of a cluster, with their subnets where these are free. The ingress network is the target's own.</summary>
internal sealed class NetworkImport(ImportRun run)
{
    private const string Kind = "network";

    /// <summary>Docker reports the identifier that it assigned as an option. The target assigns its own.</summary>
    private const string VxlanOption = "com.docker.network.driver.overlay.vxlanid_list";

    private static readonly string[] Predefined = ["host", "bridge", "none"];

    /// <param name="used">Ids or names of the networks of the selected services.</param>
    /// <returns>The name of each network that services can use in the target, by its id and by its name in the source.</returns>
    public async Task<Dictionary<string, string>> RunAsync(IReadOnlySet<string> used)
    {
        var present = (await run.Target.NetworksAsync(run.Cancellation)).ToList();
        var taken = present.Where(IsOfCluster).SelectMany(SubnetsOf).ToList();
        var networks = (await run.Source.NetworksAsync(run.Cancellation)).Where(IsOfCluster).ToList();
        var names = new Dictionary<string, string>();

        // Docker's services refer to `host` and `bridge` by ids that its list does not show.
        foreach (var id in used.Where(id => !networks.Exists(network => network.Id == id || network.Name == id)))
        {
            var name = id;
            if (!Predefined.Contains(id))
            {
                name = (await run.Source.NetworkAsync(id, scope: null, run.Cancellation)).Name;
            }

            if (Predefined.Contains(name))
            {
                names[id] = name;
            }
        }

        // Networks that get a new subnet come last, so that they cannot take one that another network keeps.
        var wanted = networks
            .Where(one => !one.Ingress && (run.Selects(one.Labels) || used.Contains(one.Id) || used.Contains(one.Name)))
            .Select(one => (Network: one, IsMoved: SubnetsOf(one).Any(subnet => taken.Exists(other => Overlap(subnet, other)))))
            .OrderBy(one => one.IsMoved)
            .ThenBy(one => one.Network.Name, StringComparer.Ordinal);
        foreach (var (network, isMoved) in wanted)
        {
            var name = network.Name;
            if (await EnsureAsync(network, present.Find(one => one.Name == name), isMoved))
            {
                names[network.Id] = names[name] = name;
            }
        }

        return names;
    }

    internal static NetworkCreateRequest RequestOf(NetworkResource network, bool isMoved)
    {
        var request = new NetworkCreateRequest
        {
            Name = network.Name,
            Driver = network.Driver,
            Scope = network.Scope,
            Attachable = network.Attachable,
            Labels = network.Labels,
        };
        if (network.ConfigFrom is { Network.Length: > 0 } plan)
        {
            return request with { ConfigFrom = plan };
        }

        return request with
        {
            Internal = network.Internal,
            EnableIPv6 = network.EnableIPv6,
            Options = network.Options?.Where(option => option.Key != VxlanOption).ToDictionary(),
            IPAM = isMoved ? null : new IPAMRequest { Driver = network.IPAM?.Driver, Config = network.IPAM?.Config },
        };
    }

    private async Task<bool> EnsureAsync(NetworkResource network, NetworkResource? existing, bool isMoved)
    {
        var name = network.Name;
        if (existing is null)
        {
            return await run.CopyAsync(
                Kind,
                name,
                () => run.Target.CreateNetworkAsync(RequestOf(network, isMoved), run.Cancellation),
                isMoved ? [$"{string.Join(", ", SubnetsOf(network))} is in use here, so the network gets another subnet"] : []
            );
        }

        var isAlike =
            IsOfCluster(existing)
            && existing.Driver == network.Driver
            && existing.Internal == network.Internal
            && IsEncrypted(existing) == IsEncrypted(network);
        await (
            isAlike
                ? run.KeepAsync(Kind, name)
                : run.FailAsync(Kind, name, "a network of this name exists with another scope, driver, isolation or encryption")
        );
        return isAlike;
    }

    private static bool IsOfCluster(NetworkResource network) => network.Scope == "swarm";

    private static bool IsEncrypted(NetworkResource network) => network.Options?.ContainsKey("encrypted") == true;

    private static bool Overlap(IPNetwork one, IPNetwork other) => one.Contains(other.BaseAddress) || other.Contains(one.BaseAddress);

    private static IEnumerable<IPNetwork> SubnetsOf(NetworkResource network)
    {
        foreach (var pool in network.IPAM?.Config ?? [])
        {
            if (IPNetwork.TryParse(pool.Subnet, out var subnet))
            {
                yield return subnet;
            }
        }
    }
}

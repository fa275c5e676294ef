using System.Net;
using System.Net.Sockets;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Deployment;

/// <summary>Finds what a compose file asks of a network that already exists, and so cannot be changed.</summary>
internal static class NetworkChanges
{
    internal static IEnumerable<string> Warnings(Stack stack, IReadOnlyList<NetworkResource> existing) =>
        from network in stack.Networks
        where network.Request is not null
        join present in existing on network.Name equals present.Name
        let keys = string.Join(", ", Differences(network.Request!, present))
        where keys.Length > 0
        select $"network {network.Name} exists, so these settings have no effect: {keys}. To apply them, {Advice(stack, present)}";

    private static string Advice(Stack stack, NetworkResource present) =>
        present.Labels?.GetValueOrDefault(StackLabels.Namespace) == stack.Name
            ? $"run `swarm stack rm {stack.Name}`, which keeps the volumes, and deploy again"
            : "choose another name, because this stack has not created that network";

    private static IEnumerable<string> Differences(NetworkCreateRequest wanted, NetworkResource present)
    {
        foreach (var (key, value) in wanted.Options ?? new Dictionary<string, string>())
        {
            if (present.Options?.GetValueOrDefault(key) != value)
            {
                yield return $"driver_opts.{key}";
            }
        }

        if (wanted.Internal != present.Internal)
        {
            yield return "internal";
        }

        if (wanted.Attachable && !present.Attachable)
        {
            yield return "attachable";
        }

        if (wanted.EnableIPv6 == true && !present.EnableIPv6)
        {
            yield return "enable_ipv6";
        }

        // A network gets its IPv6 subnets only if it has IPv6.
        var subnets = Parsed((wanted.IPAM?.Config ?? []).Select(range => range?.Subnet))
            .Where(subnet => wanted.EnableIPv6 == true || subnet.BaseAddress.AddressFamily == AddressFamily.InterNetwork);
        if (subnets.Except(Parsed((present.IPAM?.Config ?? []).Select(range => range.Subnet))).Any())
        {
            yield return "ipam";
        }
    }

    private static IEnumerable<IPNetwork> Parsed(IEnumerable<string?> subnets)
    {
        foreach (var text in subnets)
        {
            if (IPNetwork.TryParse(text, out var subnet))
            {
                yield return subnet;
            }
        }
    }
}

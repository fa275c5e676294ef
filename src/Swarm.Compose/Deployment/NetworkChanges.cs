using System.Net;
using System.Net.Sockets;
using Swarm.Api.Client;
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
        let keys = string.Join(", ", Differences(network.Request!, present, Owns(stack, present)))
        where keys.Length > 0
        select $"network {network.Name} exists, so these settings have no effect: {keys}. To apply them, {Advice(stack, present)}";

    /// <summary>Returns a refusal for each network that lacks isolation which the file asks for.</summary>
    internal static async Task<List<string>> ProblemsAsync(
        EngineClient client,
        Stack stack,
        IReadOnlyList<NetworkResource> existing,
        CancellationToken cancellation
    )
    {
        List<string> problems = [];
        foreach (var (wanted, present) in stack.Networks.Join(existing, one => one.Name, one => one.Name, (one, other) => (one, other)))
        {
            var lacksOption = wanted.IsEncrypted && present.Options?.ContainsKey(NetworkConversion.Encrypted) != true;
            (string Setting, bool IsLacking)[] isolation =
            [
                ("internal: true", wanted.IsInternal && !present.Internal),
                ("driver_opts.encrypted", lacksOption && !await EncryptsAllAsync(client, cancellation)),
                ("attachable: false", wanted.IsClosed && present.Attachable),
            ];
            if (string.Join(", ", isolation.Where(one => one.IsLacking).Select(one => one.Setting)) is { Length: > 0 } lacking)
            {
                var advice = wanted.Request is null ? "create the external network again with that setting" : Advice(stack, present);
                problems.Add(
                    $"network {wanted.Name} exists without the isolation that the file asks for ({lacking}), and cannot be changed. "
                        + $"Remove the setting, or {advice}"
                );
            }
        }

        return problems;
    }

    private static async Task<bool> EncryptsAllAsync(EngineClient client, CancellationToken cancellation)
    {
        try
        {
            return (await client.EncryptionAsync(cancellation)).IsEncrypted;
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            // An engine without that route encrypts only the networks that have the option.
            return false;
        }
    }

    private static bool Owns(Stack stack, NetworkResource present) =>
        present.Labels?.GetValueOrDefault(StackLabels.Namespace) == stack.Name;

    private static string Advice(Stack stack, NetworkResource present) =>
        Owns(stack, present)
            ? $"run `swarm stack rm {stack.Name}`, which keeps the volumes, and deploy again"
            : "choose another name, because this stack has not created that network";

    /// <param name="isOwn">Whether the stack has created the network. Another one may be attachable for its other users.</param>
    private static IEnumerable<string> Differences(NetworkCreateRequest wanted, NetworkResource present, bool isOwn)
    {
        (string Key, bool Differs)[] settings =
        [
            ("driver", wanted.Driver != present.Driver),
            ("internal", wanted.Internal != present.Internal),
            ("attachable", wanted.Attachable != present.Attachable && (wanted.Attachable || isOwn)),
            ("enable_ipv6", wanted.EnableIPv6 is { } hasIPv6 && hasIPv6 != present.EnableIPv6),
            ("ipam", (wanted.IPAM?.Config ?? []).Any(pool => IsMissing(pool, present, wanted.EnableIPv6 == true))),
        ];
        return
        [
            .. settings.Where(setting => setting.Differs).Select(setting => setting.Key),
            .. Lacking(wanted.Options, present.Options).Select(key => $"driver_opts.{key}"),
            .. Lacking(wanted.IPAM?.Options, present.IPAM?.Options).Select(key => $"ipam.options.{key}"),
            .. Lacking(wanted.Labels, present.Labels).Except([StackLabels.Namespace]).Select(key => $"labels.{key}"),
        ];
    }

    private static bool IsMissing(IPAMConfig? pool, NetworkResource network, bool hasIPv6)
    {
        // A network gets its IPv6 subnets only if it has IPv6.
        if (
            pool is null
            || !IPNetwork.TryParse(pool.Subnet, out var subnet)
            || (!hasIPv6 && subnet.BaseAddress.AddressFamily != AddressFamily.InterNetwork)
        )
        {
            return false;
        }

        return !(network.IPAM?.Config ?? []).Any(present =>
            Has(present.Subnet, pool.Subnet)
            && Has(present.Gateway, pool.Gateway)
            && Has(present.IPRange, pool.IPRange)
            && pool.AuxiliaryAddresses?.All(one => Has(present.AuxiliaryAddresses?.GetValueOrDefault(one.Key), one.Value)) != false
        );
    }

    /// <summary>Returns whether an address or a subnet is the wanted one in any spelling, or none is wanted.</summary>
    private static bool Has(string? present, string? wanted) => string.IsNullOrEmpty(wanted) || Canonical(present) == Canonical(wanted);

    private static string? Canonical(string? text)
    {
        if (IPNetwork.TryParse(text, out var subnet))
        {
            return subnet.ToString();
        }

        return IPAddress.TryParse(text, out var address) ? address.ToString() : text;
    }

    private static IEnumerable<string> Lacking(IReadOnlyDictionary<string, string>? wanted, IReadOnlyDictionary<string, string>? present) =>
        wanted?.Where(pair => present?.GetValueOrDefault(pair.Key) != pair.Value).Select(pair => pair.Key) ?? [];
}

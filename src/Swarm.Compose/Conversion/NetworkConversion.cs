using Swarm.Api.Wire;
using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>Converts the networks of a stack. Unused networks are not created, as in Docker.</summary>
internal static class NetworkConversion
{
    internal const string Default = "default";
    internal const string Encrypted = "encrypted";

    /// <summary>
    /// Returns whether this is one of the predefined networks, which every node has and the cluster's store does not contain.
    /// </summary>
    internal static bool IsPredefined(string name) => name is "host" or "none" or "bridge";

    internal static IReadOnlyList<StackNetwork> Convert(ConversionContext context)
    {
        var networks = context
            .All("networks")
            .Select(one => One(one.Key, one.Section, context))
            .Where(one => context.UsedNetworks.Contains(one.Key))
            .ToList();
        if (context.UsedNetworks.Contains(Default) && networks.TrueForAll(one => one.Key != Default))
        {
            var name = context.Scoped(Default);
            networks.Add(
                new StackNetwork(
                    Default,
                    name,
                    new NetworkCreateRequest
                    {
                        Name = name,
                        Driver = "overlay",
                        Labels = Labels(context, null),
                    }
                )
            );
        }

        return networks;
    }

    private static StackNetwork One(string key, Section section, ConversionContext context)
    {
        var (name, isExternal) = context.NameOf(key, section);
        name = context.WithoutDots(name);

        // `bridge` spells out Compose's default, which connects all containers of a project.
        var isBridge = context.Meaning is not null && section.Text("driver") == "bridge";
        var driver = isBridge ? null : section.Text("driver");
        section.Ignore(isBridge && !isExternal ? ["driver_opts"] : [], "the network is an overlay, which connects all nodes");
        var request = new NetworkCreateRequest
        {
            Name = name,
            Driver = driver ?? "overlay",
            Options = isBridge ? null : Plain(section.Pairs("driver_opts")),
            Attachable = section.Flag("attachable") ?? false,
            Internal = section.Flag("internal") ?? false,
            EnableIPv4 = section.Flag("enable_ipv4"),
            EnableIPv6 = section.Flag("enable_ipv6"),
            IPAM = section.Map("ipam") is { } ipam ? Ipam(ipam) : null,
            Labels = Labels(context, LabelsOf(section)),
        };
        section.End();
        ConversionContext.WarnIfExternal(section);
        return new StackNetwork(key, name, isExternal ? null : request)
        {
            IsInternal = section.Flag("internal") == true,
            IsEncrypted = request.Options?.ContainsKey(Encrypted) == true,
            IsClosed = section.Flag("attachable") == false,
        };
    }

    private static IPAMRequest Ipam(Section ipam)
    {
        var request = new IPAMRequest
        {
            Driver = ipam.Text("driver"),
            Options = Plain(ipam.Pairs("options")),
            Config =
            [
                .. ipam.Maps("config")
                    .Select(config =>
                    {
                        var one = new IPAMConfig
                        {
                            Subnet = config.Text("subnet"),
                            IPRange = config.Text("ip_range"),
                            Gateway = config.Text("gateway"),
                            AuxiliaryAddresses = Plain(config.Pairs("aux_addresses")),
                        };
                        config.End();
                        return one;
                    }),
            ],
        };
        ipam.End();
        return request;
    }

    /// <summary>Reads labels, which are a list of key=value or a map. The last value of a key counts.</summary>
    internal static IReadOnlyDictionary<string, string?>? LabelsOf(Section section, string key = "labels") =>
        section.Value(key) switch
        {
            ComposeList => section
                .Texts(key)!
                .Select(text => text.Split('=', 2))
                .GroupBy(parts => parts[0], parts => parts.Length > 1 ? parts[1] : "")
                .ToDictionary(label => label.Key, string? (label) => label.Last()),
            _ => section.Pairs(key),
        };

    private static Dictionary<string, string> Labels(ConversionContext context, IReadOnlyDictionary<string, string?>? labels) =>
        Plain(StackLabels.With(context.Stack, labels))!;

    private static Dictionary<string, string>? Plain(IReadOnlyDictionary<string, string?>? pairs) =>
        pairs?.ToDictionary(pair => pair.Key, pair => pair.Value ?? "", StringComparer.Ordinal);
}

using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>A value of --network: a name, or name=front,alias=web,ip=10.0.0.5,driver-opt=KEY=VALUE.</summary>
internal sealed record NetworkOption(string Name, EndpointSettings Settings)
{
    public bool IsUserDefined => Name is not ("default" or "bridge") && !IsExclusive;

    /// <summary>Whether a container on this network can have no other.</summary>
    public bool IsExclusive => Name is "host" or "none" || Name.StartsWith("container:", StringComparison.Ordinal);

    /// <exception cref="FormatException">A field is unknown, or the name is missing.</exception>
    public static NetworkOption Parse(string text)
    {
        if (!text.Contains('='))
        {
            return new NetworkOption(text, new EndpointSettings());
        }

        var (name, settings, addresses) = ("", new EndpointSettings(), new EndpointIpamConfig());
        foreach (var (key, given) in Csv.Pairs(text))
        {
            var value = given?.Trim() ?? throw new FormatException($"invalid field {key}");
            switch (key)
            {
                case "name":
                    name = value;
                    break;
                case "alias":
                    settings = settings with { Aliases = [.. settings.Aliases ?? [], value] };
                    break;
                case "ip":
                    addresses = addresses with { IPv4Address = value };
                    break;
                case "ip6":
                    addresses = addresses with { IPv6Address = value };
                    break;
                case "link-local-ip":
                    addresses = addresses with { LinkLocalIPs = [.. addresses.LinkLocalIPs ?? [], value] };
                    break;
                case "mac-address":
                    settings = settings with { MacAddress = value };
                    break;
                case "gw-priority":
                    settings = settings with { GwPriority = (int)Values.Integer(value, "int32") };
                    break;
                case "driver-opt":
                    var option = value.Split('=', 2, StringSplitOptions.TrimEntries);
                    Checks.Require(option is [not "", _], "invalid key value pair format in driver options");
                    settings = settings with { DriverOpts = new(settings.DriverOpts ?? []) { [option[0]] = option[1] } };
                    break;
                default:
                    throw new FormatException($"invalid field key {key}");
            }
        }

        Checks.Require(name.Length > 0, "network name/id is not specified");
        return new NetworkOption(name, settings with { IPAMConfig = addresses == new EndpointIpamConfig() ? null : addresses });
    }
}

using Swarm.Api.Wire;

namespace Swarm.Cli.Networks;

internal static class CreateCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var attachable = flags.Switch("attachable", null, "Let containers that belong to no service join");
        var auxiliary = flags.List("aux-address", null, "Addresses that the network must not use, as NAME=ADDRESS", "map");
        var configFrom = flags.Text("config-from", null, "Network to copy the configuration from");
        var configOnly = flags.Switch("config-only", null, "Create only a configuration for other networks");
        var driver = flags.Text("driver", 'd', "Driver of the network", "bridge");
        var gateway = flags.Strings("gateway", null, "Gateway of a subnet");
        var ingress = flags.Switch("ingress", null, "Create the network for the published ports of services");
        var isInternal = flags.Switch("internal", null, "Give the network no way to the outside");
        var range = flags.Strings("ip-range", null, "Part of a subnet from which containers get addresses");
        var ipamDriver = flags.Text("ipam-driver", null, "Driver of address management", "default");
        var ipamOptions = flags.List("ipam-opt", null, "Options of the address management driver", "map");
        var ipv4 = flags.Switch("ipv4", null, "Assign IPv4 addresses", initial: true);
        var ipv6 = flags.Switch("ipv6", null, "Assign IPv6 addresses");
        var labels = flags.List("label", null, "Set metadata of the network", check: Checks.Label);
        var options = flags.List("opt", 'o', "Options of the driver", "map");
        var scope = flags.Text("scope", null, "Scope of the network: local or swarm");
        var subnets = flags.Strings("subnet", null, "Subnets in CIDR form");
        return new Command("NETWORK", "Create a network", flags, ArgumentCount.Exactly(1), async call =>
        {
            var request = new NetworkCreateRequest
            {
                Name = call.Arguments[0],
                Driver = driver.Value,
                Scope = scope.Value,
                EnableIPv4 = ipv4.IsSet ? ipv4.Value : null,
                EnableIPv6 = ipv6.IsSet ? ipv6.Value : null,
                IPAM = new IPAMRequest
                {
                    Driver = ipamDriver.Value,
                    Options = Values.Map(ipamOptions.Value),
                    Config = SubnetFlags.ToConfig(subnets.Value, range.Value, gateway.Value, Values.Map(auxiliary.Value)),
                },
                Internal = isInternal.Value,
                Attachable = attachable.Value,
                Ingress = ingress.Value,
                ConfigOnly = configOnly.Value,
                ConfigFrom = configFrom.Value.Length > 0 ? new ConfigReferenceName { Network = configFrom.Value } : null,
                Options = Values.Map(options.Value),
                Labels = Values.Map(labels.Value),
            };
            var created = await call.Session.Engine.CreateNetworkWithWarningAsync(request, call.Cancellation);
            if (created.Warning is { Length: > 0 } warning)
            {
                await call.Session.Error.WriteLineAsync("WARNING: " + warning);
            }

            await call.Session.Out.WriteLineAsync(created.Id);
            return 0;
        });
    }
}

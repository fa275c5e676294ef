using Swarm.Api.Wire;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Networks;

internal static class ConnectCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var aliases = flags.Strings("alias", null, "Add an alias for the container on the network");
        var options = flags.Strings("driver-opt", null, "Options of the driver for the container");
        var priority = flags.Number(
            "gw-priority",
            null,
            "The network with the highest priority has the container's default gateway",
            "int32"
        );
        var ip = flags.Text("ip", null, "IPv4 address, such as 172.30.100.104");
        var ip6 = flags.Text("ip6", null, "IPv6 address, such as 2001:db8::33");
        var links = flags.List("link", null, "Link to another container", check: Checks.Link);
        var linkLocal = flags.Strings("link-local-ip", null, "Link-local addresses of the container");
        return new Command("NETWORK CONTAINER", "Connect a container to a network", flags, ArgumentCount.Exactly(2), async call =>
        {
            if (options.Value.FirstOrDefault(option => option.IndexOf('=') <= 0) is not null)
            {
                throw new CommandException("invalid key/value pair format in driver options");
            }

            var endpoint = new EndpointSettings
            {
                IPAMConfig = new EndpointIpamConfig
                {
                    IPv4Address = ip.Value,
                    IPv6Address = ip6.Value,
                    LinkLocalIPs = linkLocal.Value,
                },
                Links = links.Value,
                Aliases = aliases.Value,
                DriverOpts = Values.Map(options.Value),
                GwPriority = (int)(priority.Value ?? 0),
            };
            var request = new NetworkConnectRequest { Container = call.Arguments[1], EndpointConfig = endpoint };
            await call.Session.Engine.ConnectNetworkAsync(call.Arguments[0], request, call.Cancellation);
            return 0;
        });
    }
}

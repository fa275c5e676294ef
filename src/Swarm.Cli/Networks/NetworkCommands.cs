using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Output;

namespace Swarm.Cli.Networks;

/// <summary>`docker network`, except create and connect.</summary>
internal static class NetworkCommands
{
    public static Command List()
    {
        var flags = new FlagSet();
        var noTruncate = flags.Switch("no-trunc", null, "Do not shorten the output");
        var list = new ListFlags(flags, "networksFormat");
        return new Command("", "List networks", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            var networks = await session.Engine.NetworksAsync(call.Cancellation, list.Filters);
            var fields = new FieldList<NetworkResource>
            {
                { "ID", "NETWORK ID", network => noTruncate.Value ? network.Id : Units.ShortId(network.Id) },
                { "Name", "NAME", network => network.Name },
                { "Driver", "DRIVER", network => network.Driver },
                { "Scope", "SCOPE", network => network.Scope },
                { "IPv4", "IPV4", network => network.EnableIPv4 ? "true" : "false" },
                { "IPv6", "IPV6", network => network.EnableIPv6 ? "true" : "false" },
                { "Internal", "INTERNAL", network => network.Internal ? "true" : "false" },
                { "Labels", "LABELS", network => Labels.Text(network.Labels) },
                { "Label", "", network => Labels.Function(network.Labels) },
                { "CreatedAt", "CREATED AT", network => Units.PreciseTime(network.Created, session.Time.LocalTimeZone) },
            };
            await new ListFormat<NetworkResource>(fields, "{{.ID}}\t{{.Name}}\t{{.Driver}}\t{{.Scope}}")
            {
                Raw = list.IsQuiet
                    ? "network_id: {{.ID}}"
                    : "network_id: {{.ID}}\nname: {{.Name}}\ndriver: {{.Driver}}\nscope: {{.Scope}}\n",
            }.WriteAsync(session, list.Format(session), networks.OrderBy(network => network.Name, NaturalOrder.Instance));
            return 0;
        });
    }

    public static Command Inspect()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", 'f', "Format of the output: json or TEMPLATE");
        var verbose = flags.Switch("verbose", 'v', "Show the tasks and services on the network too");
        return new Command("NETWORK [NETWORK...]", "Show everything about one or more networks", flags, ArgumentCount.AtLeast(1), call =>
            InspectFormat.RunAsync(call, format.Value, network =>
                Inspected.GetAsync<NetworkResource>(
                    call,
                    $"/networks/{ApiPath.Segment(network)}{new QueryString().Add("verbose", verbose.Value)}"
                )
            )
        );
    }

    public static Command Remove()
    {
        var flags = new FlagSet();
        var force = flags.Switch("force", 'f', "Do not fail if a network does not exist");
        return new Command("NETWORK [NETWORK...]", "Remove one or more networks", flags, ArgumentCount.AtLeast(1), call =>
            call.ForEachAsync(async network =>
            {
                try
                {
                    await call.Session.Engine.RemoveNetworkAsync(network, call.Cancellation);
                    return network;
                }
                catch (EngineClientException e) when (force.Value && e.Status == System.Net.HttpStatusCode.NotFound)
                {
                    return null;
                }
            })
        );
    }

    public static Command Disconnect()
    {
        var flags = new FlagSet();
        var force = flags.Switch("force", 'f', "Disconnect the container although it does not answer");
        return new Command("NETWORK CONTAINER", "Disconnect a container from a network", flags, ArgumentCount.Exactly(2), async call =>
        {
            var request = new NetworkDisconnectRequest { Container = call.Arguments[1], Force = force.Value };
            await call.Session.Engine.DisconnectNetworkAsync(call.Arguments[0], request, call.Cancellation);
            return 0;
        });
    }

    public static Command PruneUnused()
    {
        var flags = new FlagSet();
        var filter = flags.Filter(null, "Remove only what matches, such as until=24h");
        var force = flags.Switch("force", 'f', "Do not ask for confirmation");
        return new Command("", "Remove all unused networks", flags, ArgumentCount.None, call =>
            Prune.RunAsync(
                call,
                force.Value,
                "This will remove all custom networks not used by at least one container.",
                () => Prune.NetworksAsync(call, filter.Value),
                printsSpace: false
            )
        );
    }
}

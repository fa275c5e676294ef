using Swarm.Manager.Allocation;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Lets each node try one published port of the next, which shows the faults that no reading of the rules can foresee.</summary>
internal sealed class PortTrials(StoreView view, IReadOnlyList<Node> nodes)
{
    private const string Topic = "published ports";

    /// <summary>A port that no firewall is meant to close says the most.</summary>
    private readonly (PortConfig Port, bool IsGuarded)? _tried = (
        from service in view.Services
        where AccessLabels.PortClientsOf(service.Spec) is null
        from port in PublishedPorts.Published(service.Endpoint.Ports)
        where port.Protocol == PortProtocol.Tcp && view.TasksOfService(service.Id).Any(task => task.Status.State == TaskState.Running)
        let isGuarded = !GuardedPorts.Among([port], service).IsEmpty
        orderby isGuarded, port.PublishedPort
        select ((PortConfig, bool)?)(port, isGuarded)
    ).FirstOrDefault();

    /// <summary>Returns the host:port that a node tries, or nothing.</summary>
    internal string AddressFor(Node client)
    {
        if (_tried is not var (port, _) || nodes.Count < 2)
        {
            return "";
        }

        var server = nodes[(IndexOf(client) + 1) % nodes.Count].Status.DataAddress;
        return server.Contains(':', StringComparison.Ordinal) ? $"[{server}]:{port.PublishedPort}" : $"{server}:{port.PublishedPort}";
    }

    /// <param name="resultOf">Returns what a node has seen.</param>
    internal IEnumerable<Finding> Judge(Node server, Func<Node, PortResult> resultOf)
    {
        var client = nodes[(IndexOf(server) + nodes.Count - 1) % nodes.Count];
        if (_tried is not var (port, isGuarded))
        {
            return [];
        }

        var (name, from) = ($"{port.PublishedPort}/tcp", client.Description.Hostname);
        const string foreign = "look for a rule of another program that drops or reroutes its packets: nft list ruleset; ip rule";
        return (resultOf(client), isGuarded ? server.Description.Firewall : null) switch
        {
            (PortResult.Works, _) => [Finding.Ok(Topic, $"{from} reaches {name}")],
            (PortResult.Stalls, _) => [Finding.Failure(Topic, $"connections from {from} to {name} open, but carry nothing", foreign)],
            (PortResult.Silent or PortResult.Refused, { } firewall) =>
            [
                Finding.Ok(Topic, $"{name} is closed to {from}; this node's firewall opens it with: {firewall.Opening([(name, "")])}"),
            ],
            (PortResult.Silent, _) =>
            [
                Finding.Warning(Topic, $"{name} does not answer {from}", $"unless a firewall is meant to do that, {foreign}"),
            ],
            _ => [],
        };
    }

    private int IndexOf(Node node) => nodes.Index().First(one => one.Item.Id == node.Id).Index;
}

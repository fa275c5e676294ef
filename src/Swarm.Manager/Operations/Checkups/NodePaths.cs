using System.Collections.Immutable;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Judges the paths between nodes by what all of them see. Many broken paths of one node make one finding.</summary>
/// <param name="asked">The nodes that each node has tried to connect to.</param>
internal sealed class NodePaths(IReadOnlyList<(Node Node, CheckupResponse Response)> answers, IReadOnlyList<Node> asked, int dataPathPort)
{
    /// <summary>Returns the findings about the nodes that have answered, by node id.</summary>
    internal ILookup<string, Finding> Judge()
    {
        var control = Broken(response => response.Unconnected);
        var data = Broken(response => response.Silent);
        var large = Broken(response => response.SilentAtFullSize);
        large.ExceptWith(data);
        data.ExceptWith(control);

        // Any other test of a node that loses packets fails by chance.
        var lossy = Blame(Broken(response => response.Lossy), (_, others) => Loss(others)).ToList();
        foreach (var paths in new[] { control, data, large })
        {
            paths.RemoveWhere(path => lossy.Exists(blamed => blamed.NodeId == path.From || blamed.NodeId == path.To));
        }

        return Blame(control, (node, others) =>
                Finding.Failure(
                    "network",
                    $"connections between this node and {others} fail",
                    $"repair the network or the firewalls between them; this node listens at {TaskExecs.AddressOf(node)} (TCP)"
                )
            )
            .Concat(
                Blame(data, (_, others) =>
                    Finding.Failure(
                        "data path",
                        $"packets of overlay networks and published ports are lost between this node and {others}",
                        $"let UDP port {dataPathPort} pass between these nodes, and for no other machine"
                    )
                )
            )
            .Concat(
                Blame(large, (_, others) =>
                    Finding.Failure(
                        "data path",
                        $"large packets are lost between this node and {others}, although small ones arrive",
                        "give the nodes' links an MTU that the whole path between them carries, and restart their daemons"
                    )
                )
            )
            .Concat(lossy)
            .ToLookup(one => one.NodeId, one => one.Finding);
    }

    /// <summary>Explains why a node has not answered.</summary>
    /// <param name="hasLeader">Whether the node's state is current, and the node could be removed.</param>
    internal Finding Silence(Node node, RpcFault fault, bool hasLeader)
    {
        var address = TaskExecs.AddressOf(node);
        var command = Namesakes.Removal(node, answers.Select(answer => answer.Node));
        if (
            answers.Any(answer =>
                answer.Node.Description.Hostname == node.Description.Hostname && TaskExecs.AddressOf(answer.Node) == address
            )
        )
        {
            return Finding.Failure("daemon", $"its machine has joined again as a new node at {address}", command);
        }

        if (fault.Message.Contains("certificate was rejected", StringComparison.Ordinal))
        {
            const string advice = "look for a second machine with this address; otherwise check its clock, or let it join again";
            return Finding.Failure("network", $"what answers at {address} has no valid certificate of this node", advice);
        }

        var losing = answers.Where(answer => answer.Response.Lossy?.Contains(node.Id) == true).Select(answer => answer.Node).ToList();
        if (losing.Count > 0)
        {
            return Loss(NamesOf(losing));
        }

        var text = $"does not answer: {fault.Message}";
        var witnesses = answers
            .Where(answer => answer.Response.Unconnected is not null && asked.Any(peer => peer.Id == node.Id))
            .ToLookup(answer => !answer.Response.Unconnected!.Value.Contains(node.Id), answer => answer.Node);
        var (connected, failed) = (NamesOf(witnesses[true]), NamesOf(witnesses[false]));
        if (connected.Length > 0 && failed.Length > 0)
        {
            var advice = $"repair the network or the firewalls between this node and {failed}, in both directions";
            return Finding.Failure("network", $"is reached from {connected}, but not from {failed}", advice);
        }

        if (connected.Length > 0)
        {
            return Finding.Failure("daemon", $"accepts connections, but {text}", "it may be frozen or overloaded; run swarm doctor there");
        }

        if ((hasLeader && node.Status.State == NodeState.Ready) || AnswersProbes(node))
        {
            return Finding.Failure("daemon", text, $"let the other nodes connect to {address} by TCP");
        }

        var removal = hasLeader ? $"; if it is lost for good, recover its volumes, and run: {command}" : "";
        return Finding.Failure("daemon", text, $"start the machine and its daemon (systemctl start swarm), or repair its network{removal}");
    }

    private static Finding Loss(string others) =>
        Finding.Failure(
            "network",
            $"a tenth or more of the packets are lost between this node and {others}",
            "look for a faulty or overloaded link between them; ip -s link and tc -s qdisc count dropped packets"
        );

    private bool AnswersProbes(Node node) =>
        !node.Networks.IsEmpty && answers.Any(answer => answer.Response.Silent?.Contains(node.Id) == false);

    /// <summary>Returns the broken paths in both directions. A node that cannot make a test does not fail it.</summary>
    private HashSet<(string From, string To)> Broken(Func<CheckupResponse, ImmutableArray<string>?> failures)
    {
        var able = answers.Where(answer => failures(answer.Response) is not null).Select(answer => answer.Node.Id).ToHashSet();
        return
        [
            .. from answer in answers
            from other in failures(answer.Response) ?? []
            where able.Contains(other)
            from path in new[] { (answer.Node.Id, other), (other, answer.Node.Id) }
            select path,
        ];
    }

    /// <summary>Blames the node with the most broken paths, until none is left.</summary>
    private IEnumerable<(string NodeId, Finding Finding)> Blame(
        HashSet<(string From, string To)> broken,
        Func<Node, string, Finding> describe
    )
    {
        var nodes = answers.Select(answer => answer.Node).OrderBy(node => node.Status.State == NodeState.Ready).ToList();
        while (broken.Count > 0)
        {
            var node = nodes.MaxBy(one => broken.Count(path => path.From == one.Id))!;
            yield return (node.Id, describe(node, NamesOf(nodes.Where(other => broken.Contains((node.Id, other.Id))))));
            broken.RemoveWhere(path => path.From == node.Id || path.To == node.Id);
        }
    }

    private static string NamesOf(IEnumerable<Node> nodes) => string.Join(", ", nodes.Select(node => node.Description.Hostname));
}

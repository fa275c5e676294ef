using Swarm.Model;
using Swarm.Rpc.Work;

namespace Swarm.Manager.Features.Sites;

/// <summary>What the nodes do with one floating address.</summary>
/// <param name="Nodes">The nodes that are not down, ordered by name. The state of one that did not answer is <c>null</c>.</param>
public sealed record FloatingStatus(string Address, IReadOnlyList<(Node Node, FloatingState? State)> Nodes)
{
    private const int MaxReasons = 3;

    internal const string Topic = "floating address";

    internal const string FreeIt = "remove it there, for example by stopping keepalived";

    private const string Advice = "at least two nodes need an interface in its subnet, and free ports for the proxy";

    /// <summary>Host names. There are several if the nodes do not hear each other.</summary>
    public IReadOnlyList<string> Holders => NamesOf(FloatingRole.Holder);

    /// <summary>Host names of the nodes that can take over.</summary>
    public IReadOnlyList<string> Standbys => NamesOf(FloatingRole.Standby);

    /// <summary>Why the address would not survive the loss of a node, and what to do. Empty if all is well.</summary>
    public string Problem => Finding is { Advice.Length: > 0 } finding ? $"{finding.Text}: {finding.Advice}" : "";

    /// <summary>Says whether the address survives the loss of a node, and what to do if not.</summary>
    internal Finding Finding =>
        (Holders.Count, Standbys.Count) switch
        {
            _ when Conflict is { } conflict => Finding.Failure(Topic, conflict, $"swarm proxy update --floating-address-rm {Address}"),
            (> 1, _) => Finding.Failure(
                Topic,
                $"{string.Join(", ", Holders)} all hold {Address}, because they do not hear each other",
                "let VRRP (IP protocol 112, multicast) pass between the nodes"
            ),
            _ when IsShared => Finding.Failure(
                Topic,
                $"{Holders[0]} holds {Address}, and another machine has it too",
                $"if that is a node which is cut off from the cluster, repair its network; otherwise {FreeIt}"
            ),
            (0, 0) => Finding.Failure(Topic, $"no node can hold {Address}{Reasons}", Advice),
            (0, _) => Finding.Warning(Topic, $"no node holds {Address} yet", "if this lasts, another machine holds it by VRRP"),
            (_, 0) => Finding.Warning(Topic, $"only {Holders[0]} can hold {Address}{Reasons}", Advice),
            _ => Finding.Ok(Topic, $"holds {Address}"),
        };

    /// <summary>Where `swarm doctor` lists the finding: at a node with a conflict, else a holder, else any that answered.</summary>
    internal Node? Concerned => Nodes.Where(one => one.State is not null).OrderByDescending(one => one.State!.Role).FirstOrDefault().Node;

    /// <summary>Names another use of the address, if it has one.</summary>
    internal string? Conflict =>
        Nodes
            .Where(one => one.State?.Role == FloatingRole.Conflict)
            .Select(one => $"{Address} is the {one.State!.Reason} of node {one.Node.Description.Hostname}")
            .FirstOrDefault();

    /// <summary>Why nodes cannot hold the address, in parentheses after a space. Empty if all can.</summary>
    internal string Reasons =>
        Nodes
            .Where(one => one.State?.Role is null or FloatingRole.Unable)
            .Take(MaxReasons)
            .Select(one => $"{one.Node.Description.Hostname}: {one.State?.Reason ?? "no answer"}")
            .ToList()
            is { Count: > 0 } reasons
            ? $" ({string.Join("; ", reasons)})"
            : "";

    /// <summary>A node that does not answer may be the last holder, whose kernel keeps the address for a moment.</summary>
    private bool IsShared =>
        Nodes.All(one => one.State is not null) && Nodes.Any(one => one.State is { Role: FloatingRole.Holder, IsElsewhere: true });

    private List<string> NamesOf(FloatingRole role) =>
        [.. Nodes.Where(one => one.State?.Role == role).Select(one => one.Node.Description.Hostname)];
}

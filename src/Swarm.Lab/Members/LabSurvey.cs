using Swarm.Api.Wire;
using Swarm.Lab.Network;
using Swarm.Lab.State;

namespace Swarm.Lab.Members;

/// <summary>
/// What the daemons of a lab say at one moment. A machine is the member whose id its daemon gives. Without an id, it is the member that
/// the managers know at its address, because the lab owns the addresses.
/// </summary>
/// <param name="Answers">One for each machine, in their order.</param>
/// <param name="Clusters">Those with a leader. Users can form several by hand.</param>
public sealed record LabSurvey(LabRecord Lab, IReadOnlyList<NodeAnswer> Answers, IReadOnlyList<LabCluster> Clusters)
{
    /// <summary>Whether every daemon has said that it is in no cluster.</summary>
    public bool IsUnjoined => Answers.All(answer => answer.IsInNoCluster);

    /// <summary>Whether every daemon that answers has said so. The silent ones may be in a cluster.</summary>
    public bool SeemsUnjoined => Answers.All(answer => answer.IsInNoCluster || answer.Swarm is null);

    public IReadOnlyList<string> Locked => [.. Answers.Where(answer => answer.IsLocked).Select(answer => answer.Name)];

    public NodeAnswer AnswerOf(string machine) => Answers.Single(answer => answer.Name == Lab.Node(machine).Name);

    /// <summary>Returns the machine's record in a cluster that answers.</summary>
    public Node? MemberOf(string machine) =>
        AnswerOf(machine) switch
        {
            { Id: { } id } => Clusters
                .SelectMany(cluster => cluster.Nodes)
                .Where(node => node.ID == id)
                .MaxBy(node => node.Status?.State == "ready"),
            { IsInNoCluster: true } => null,
            _ => RecordsOf(machine).Select(record => record.Node).LastOrDefault(),
        };

    /// <summary>Returns the machine's record, and those that it has left behind, as by a wipe. The oldest comes first.</summary>
    public IReadOnlyList<(LabCluster Cluster, Node Node)> RecordsOf(string machine) =>
        [
            .. from cluster in Clusters
            from node in cluster.Nodes
            where MachineOf(node) == machine
            orderby node.CreatedAt
            select (cluster, node),
        ];

    /// <summary>Returns <c>null</c> if the machine is in no cluster, or if no daemon can tell.</summary>
    public LabRole? RoleOf(string machine)
    {
        var answer = AnswerOf(machine);
        var managers = Answers.SelectMany(other => other.Swarm?.RemoteManagers ?? []).ToList();
        bool? isManager = answer switch
        {
            { IsInNoCluster: true } => null,
            { IsLocked: true } => true,
            _ when MemberOf(machine) is { } member => member.Spec?.Role == "manager",
            { Id: not null } => answer.IsManager,
            _ when managers.Count > 0 => managers.Exists(manager => MachineAt(manager.Addr) == machine),
            _ => null,
        };
        return isManager switch
        {
            true => LabRole.Manager,
            false => LabRole.Worker,
            null => null,
        };
    }

    /// <summary>Returns the machine's state and availability in its cluster, or why it has none.</summary>
    public string StandingOf(string machine) =>
        AnswerOf(machine) switch
        {
            { IsLocked: true } => "locked",
            { IsInNoCluster: true } => "no cluster",
            { Swarm.LocalNodeState: "error" } => "error",
            _ when MemberOf(machine) is { } member => $"{member.Status?.State}/{member.Spec?.Availability}",
            { Swarm: null } => "-",
            { Swarm: var own } when own.RemoteManagers?.Any(manager => IsRecorded(manager.NodeID)) == true => "removed",
            { Id: null, Swarm: var own } => own.LocalNodeState,
            _ => "no quorum",
        };

    /// <summary>Returns a sentence for each thing that the user should repair, with the command for it.</summary>
    public IEnumerable<string> Remarks()
    {
        if (IsSilent)
        {
            yield return $"no daemon answers: 'swarm lab start {Lab.Name}' switches on the nodes that are off";
        }

        if (Locked is [var first, ..] locked)
        {
            yield return $"managers are locked ({string.Join(", ", locked)}): unlock each, as in 'swarm lab shell {first} swarm unlock'";
        }

        foreach (var answer in Answers.Where(answer => answer.Swarm?.LocalNodeState == "error"))
        {
            yield return $"{answer.Name}: {answer.Swarm!.Error}";
        }

        foreach (var node in Clusters.SelectMany(cluster => cluster.Nodes))
        {
            var vote = node.ManagerStatus is null ? "" : ", which still has a vote";
            if (MachineOf(node) is not { } machine)
            {
                var demotion = node.ManagerStatus is null ? "" : $"swarm node demote {node.ID} && ";
                var removal = $"{demotion}swarm node rm --force {node.ID}";
                yield return $"no machine has the record of {node.Description?.Hostname}{vote}: '{removal}' removes it";
            }
            else if (MemberOf(machine)?.ID != node.ID)
            {
                yield return $"{machine} has left the record {node.ID} behind{vote}: 'swarm lab rejoin {machine}' replaces it";
            }
        }
    }

    /// <summary>Returns the cluster that a new member joins.</summary>
    /// <exception cref="LabException">No cluster has a leader, or several do.</exception>
    public LabCluster OnlyCluster() =>
        Clusters switch
        {
            [var only] => only,
            [] => throw new LabException(WhyNoLeader()),
            _ => throw new LabException(
                $"lab {Lab.Name} has {Clusters.Count} clusters, on {string.Join(" and ", Clusters.Select(cluster => cluster.Managers[0]))}"
            ),
        };

    public string WhyNoLeader() =>
        this switch
        {
            { IsUnjoined: true } => $"the nodes of lab {Lab.Name} are in no cluster: run 'swarm init' on one",
            { Locked.Count: > 0 } or { IsSilent: true } => $"lab {Lab.Name} has no leader, because {Remarks().First()}",
            { SeemsUnjoined: true } => $"only the nodes of lab {Lab.Name} that do not answer can be in a cluster: see 'swarm lab status'",
            _ => $"the managers of lab {Lab.Name} have no quorum: see 'swarm lab status', and bring them back or run 'swarm recover'",
        };

    private bool IsSilent => Answers.All(answer => answer.Swarm is null);

    private bool IsRecorded(string id) => Clusters.Any(cluster => cluster.Nodes.Any(node => node.ID == id));

    private string? MachineOf(Node node) =>
        Answers.FirstOrDefault(answer => answer.Id == node.ID)?.Name ?? MachineAt(node.ManagerStatus?.Addr ?? node.Status?.Addr);

    /// <param name="address">An IPv4 address, with or without a port.</param>
    private string? MachineAt(string? address)
    {
        var wanted = address?.Split(':')[0];
        return Lab.Nodes.FirstOrDefault(node => IsWanted(node.Host))?.Name
            ?? Lab.FormerHosts.FirstOrDefault(former => IsWanted(former.Key)).Value;

        bool IsWanted(int host) => AddressPlan.Address(Lab.Index, host).ToString() == wanted;
    }
}

using Swarm.Api.Wire;
using Swarm.Lab.Members;
using Swarm.Lab.State;

namespace Swarm.Lab.Tests;

/// <summary>Surveys of <see cref="Records.Lab"/>, in which a node's id is its name in capitals.</summary>
internal static class Surveys
{
    /// <summary>All nodes run, with the roles with which they were created.</summary>
    public static LabSurvey Of(LabRecord lab)
    {
        string[] voters = [.. lab.Nodes.Where(node => node.Role == LabRole.Manager).Select(node => node.Name.ToUpperInvariant())];
        var answers = lab.Nodes.Select(node =>
        {
            var own = new SwarmInfo
            {
                NodeID = node.Name.ToUpperInvariant(),
                LocalNodeState = "active",
                ControlAvailable = node.Role == LabRole.Manager,
                RemoteManagers = [.. lab.Nodes.Where(one => one.Role == LabRole.Manager).Select(one => PeerOf(lab, one))],
            };
            return new NodeAnswer(node.Name, own) { Voters = own.ControlAvailable ? voters : [] };
        });
        return new LabSurvey(lab, [.. answers], []).WithRecords([.. lab.Nodes.Select(node => RecordOf(lab, node))]);
    }

    public static LabSurvey WithRecords(this LabSurvey survey, IReadOnlyList<Node> nodes) =>
        survey with
        {
            Clusters = [new LabCluster(null!, ["m1"]) { Nodes = nodes }],
        };

    public static LabSurvey With(this LabSurvey survey, string node, SwarmInfo? own) =>
        survey with
        {
            Answers = [.. survey.Answers.Select(answer => answer.Name == node ? new NodeAnswer(node, own) : answer)],
        };

    private static Peer PeerOf(LabRecord lab, NodeRecord node) =>
        new() { NodeID = node.Name.ToUpperInvariant(), Addr = $"10.77.{lab.Index}.{node.Host}:2377" };

    private static Node RecordOf(LabRecord lab, NodeRecord node) =>
        new()
        {
            ID = node.Name.ToUpperInvariant(),
            Description = new() { Hostname = "same-name" },
            Spec = new() { Role = node.Role.ToString().ToLowerInvariant(), Availability = "active" },
            Status = new() { State = "ready", Addr = $"10.77.{lab.Index}.{node.Host}" },
            ManagerStatus = node.Role == LabRole.Manager ? new() { Addr = PeerOf(lab, node).Addr } : null,
        };
}

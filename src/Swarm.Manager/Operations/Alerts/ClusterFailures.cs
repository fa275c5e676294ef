using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Features.Volumes.Switching;
using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Alerts;

/// <summary>Finds the nodes that are down, and the conditions that are failures.</summary>
public static class ClusterFailures
{
    public const string NodeTopic = "node",
        ReceiverTopic = "receiver";

    /// <summary>A new leader has found the cluster's conditions again after this time.</summary>
    private static readonly TimeSpan SurveyTime = TimeSpan.FromSeconds(30);

    /// <summary>The leader reports these for the whole cluster, so they stay the same failure when another node reports them.</summary>
    private static readonly HashSet<string> LeaderTopics =
    [
        "addresses",
        "clone",
        "registry",
        "site certificate",
        "volume switch",
        BackupAge.Topic,
        CertificateExpiry.Topic,
        DataConditions.Topic,
        FloatingStatus.Topic,
        LaggingManagers.Topic,
        LostWrites.Topic,
        StandbyPlan.Topic,
        StandbySwitcher.Topic,
        VolumeConditions.Topic,
        ReceiverTopic,
    ];

    internal static IEnumerable<Failure> Of(StoreView view, ConditionBoard leader)
    {
        var ofCluster = leader
            .Collect()
            .Where(condition => LeaderTopics.Contains(condition.Topic))
            .Select(condition => Of(condition, node: null));
        var ofNodes =
            from node in view.Nodes
            from condition in node.Status.Conditions
            where !LeaderTopics.Contains(condition.Topic)
            select Of(condition, node);
        return view.Nodes.Select(Absence).Concat(ofCluster).Concat(ofNodes).OfType<Failure>();
    }

    /// <summary>Returns whether a failure could be present although it is not found.</summary>
    /// <param name="ledFor">How long this manager has been the leader.</param>
    internal static bool IsOutOfSight(StoreView view, Alert alert, TimeSpan ledFor)
    {
        // Nothing is reported about the standby of a volume that is itself in trouble.
        if (
            alert.Topic == StandbyPlan.Topic
            && view.Volumes.Find(alert.Subject) is { } volume
            && view.PhaseOf(volume) is VolumePhase.Away or VolumePhase.InDoubt
        )
        {
            return true;
        }

        if (view.Nodes.Find(alert.NodeId)?.Status is not { } status)
        {
            return LeaderTopics.Contains(alert.Topic) && ledFor < SurveyTime;
        }

        if (alert.Topic == NodeTopic)
        {
            return status.State == NodeState.Unknown;
        }

        return status.State != NodeState.Ready || status.Conditions.Count(condition => !condition.IsWarning) == Condition.MaxPerNode;
    }

    private static Failure? Of(Condition condition, Node? node)
    {
        // A site that is down on all nodes is one failure.
        var key = new FailureKey(condition.Topic, condition.Subject, condition.Topic == Condition.SiteTopic ? "" : node?.Id ?? "");
        var text = node is null ? condition.Message : $"node {node.Description.Hostname}: {condition.Message}";
        var urgency = condition.IsIncident ? Urgency.Incident : Urgency.Normal;
        return condition switch
        {
            { IsWarning: false } => new(key, text, condition.Remedy, urgency) { Extent = 1 },
            { Topic: CertificateExpiry.Topic } => new(key, text, condition.Remedy),
            { Topic: LostWrites.Topic } => new(key, text, condition.Remedy, Urgency.Immediate),
            { Topic: StandbyPlan.Topic } => Failure.Undecided(key),
            _ => null,
        };
    }

    private static Failure? Absence(Node node)
    {
        if (node.Status.State is not (NodeState.Down or NodeState.Disconnected))
        {
            return null;
        }

        // A drained manager is still needed for the quorum.
        var name = node.Description.Hostname;
        var key = new FailureKey(NodeTopic, name, node.Id);
        if (node is { Role: NodeRole.Worker, Spec.Availability: NodeAvailability.Drain })
        {
            return Failure.Undecided(key);
        }

        var removal = node.Role == NodeRole.Manager ? $"swarm node demote {name}, and swarm node rm {name}" : $"swarm node rm {name}";
        return new(key, $"node {name} is down", $"swarm doctor says why; start its machine, or if it is gone for good: {removal}");
    }
}

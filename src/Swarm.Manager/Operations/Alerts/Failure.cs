using Swarm.Manager.Features.Sites;
using Swarm.Model;

namespace Swarm.Manager.Operations.Alerts;

/// <summary>Something that is wrong now. Its texts leave the cluster, so they have no output of tasks and no variables.</summary>
internal sealed record Failure(FailureKey Key, string Text, string Remedy, Urgency Urgency = Urgency.Normal)
{
    /// <summary>An open alert is sent again when this has grown.</summary>
    internal int Extent { get; init; }

    /// <summary>When it happened, if the store has recorded that.</summary>
    internal DateTimeOffset? Since { get; init; }

    internal static Failure Undecided(FailureKey key) => new(key, "", "", Urgency.Undecided);
}

internal sealed record FailureKey(string Topic, string Subject, string NodeId = "")
{
    internal const string Critical = "critical";

    /// <summary>Under these topics, everything still serves.</summary>
    private static readonly string[] WarningTopics =
    [
        ServiceFailures.CanaryTopic,
        ServiceFailures.CrashTopic,
        ServiceFailures.UpdateTopic,
        DeploymentFailures.Topic,
        CertificateExpiry.Topic,
    ];

    internal string Severity => WarningTopics.Contains(Topic) ? "warning" : Critical;

    internal static FailureKey Of(Alert alert) => new(alert.Topic, alert.Subject, alert.NodeId);
}

internal enum Urgency
{
    /// <summary>It raises no alert and ends none, like a task that is still starting.</summary>
    Undecided,

    /// <summary>It is still reported for up to <see cref="ConditionBoard.IncidentTime"/> after it has healed.</summary>
    Incident,

    /// <summary>It may heal by itself.</summary>
    Normal,

    /// <summary>The cluster has given up, so it is sent at once.</summary>
    Immediate,
}

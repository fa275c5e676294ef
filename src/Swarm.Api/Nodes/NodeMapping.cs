using Swarm.Api.Membership;
using Swarm.Api.Services;
using Swarm.Images;
using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Store;
using static Swarm.Api.Wire.WireValues;

namespace Swarm.Api.Nodes;

internal static class NodeMapping
{
    internal static NodeSpec Read(Wire.NodeSpec spec) =>
        new()
        {
            Annotations = new Annotations { Name = spec.Name ?? "", Labels = Map(spec.Labels) },
            Role = Role(spec.Role) ?? throw EngineException.BadRequest($"invalid Role: \"{spec.Role}\""),
            Availability = spec.Availability is null or ""
                ? throw EngineException.BadRequest($"invalid Availability: \"{spec.Availability}\"")
                : ClusterMapping.Availability(spec.Availability),
        };

    internal static NodeRole? Role(string? text) =>
        text?.ToLowerInvariant() switch
        {
            "manager" => NodeRole.Manager,
            "worker" => NodeRole.Worker,
            _ => null,
        };

    /// <param name="managers">The managers and whether the leader reaches them. If a manager is missing, the state of its
    /// node is used instead.</param>
    internal static Wire.Node Write(StoreView view, Node node, Leadership leadership, IReadOnlyList<ConsensusMember> managers) =>
        new()
        {
            ID = node.Id,
            Version = Version(node.Meta.Version),
            CreatedAt = view.TimeOfDay(node.Meta.CreatedAt).UtcDateTime,
            UpdatedAt = view.TimeOfDay(node.Meta.UpdatedAt).UtcDateTime,
            Spec = new Wire.NodeSpec
            {
                Name = NullIfEmpty(node.Spec.Annotations.Name),
                Labels = Nullable(node.Spec.Annotations.Labels),
                Role = node.Spec.Role == NodeRole.Manager ? "manager" : "worker",
                Availability = node.Spec.Availability switch
                {
                    NodeAvailability.Pause => "pause",
                    NodeAvailability.Drain => "drain",
                    _ => "active",
                },
            },
            Description = Description(node.Description),
            Status = new Wire.NodeStatus
            {
                State = State(node.Status.State),
                Message = NullIfEmpty(MessageOf(node.Status)),
                Addr = NullIfEmpty(node.Status.Address),
                Conditions = NullIfEmpty(node.Status.Conditions, Write),
                IsLeavingFront = NullIfDefault(IsLeavingFront(view, node)),
            },
            ManagerStatus = Manager(node, leadership, managers),
        };

    /// <summary>Docker's clients show only the message, so it includes the conditions.</summary>
    internal static string MessageOf(NodeStatus status) =>
        string.Join("; ", status.Conditions.Select(TextOf).Prepend(status.Message).Where(text => text != ""));

    internal static string TextOf(Condition condition) => $"{condition.Message} ({condition.Remedy})";

    private static Wire.ReportedCondition Write(Condition condition) =>
        new(condition.Topic, condition.Subject, condition.Level, condition.Message, condition.Remedy, condition.Since.UtcDateTime);

    private static Wire.NodeDescription Description(NodeDescription description) =>
        new()
        {
            Hostname = description.Hostname,
            Platform = new Wire.Platform { Architecture = description.Platform.Architecture, OS = description.Platform.Os },
            Resources = TaskSpecWriter.Resources(description.Resources),
            Engine = new Wire.EngineDescription
            {
                EngineVersion = description.EngineVersion,
                Labels = description.EngineLabels.IsEmpty ? null : description.EngineLabels,
                Plugins = NullIfEmpty(description.Plugins, one => new Wire.PluginDescription { Type = one.Type, Name = one.Name }),
            },
            TLSInfo = new Wire.TLSInfo
            {
                TrustRoot = NullIfEmpty(description.TrustRoot),
                CertIssuerSubject = description.CertIssuerSubject.Length == 0 ? null : description.CertIssuerSubject,
                CertIssuerPublicKey = description.CertIssuerPublicKey.Length == 0 ? null : description.CertIssuerPublicKey,
            },
        };

    /// <summary>
    /// Docker has no state for a node that missed heartbeats but is not down yet, so it is reported as ready.
    /// </summary>
    private static string State(NodeState state) =>
        state switch
        {
            NodeState.Ready or NodeState.Suspect => "ready",
            NodeState.Down => "down",
            NodeState.Disconnected => "disconnected",
            _ => "unknown",
        };

    private static bool IsLeavingFront(StoreView view, Node node) =>
        node is { Spec.Availability: NodeAvailability.Drain, Status: { State: NodeState.Ready or NodeState.Suspect, HasLeftFront: false } }
        && SiteCatalog.HasFront(view);

    private static Wire.ManagerStatus? Manager(Node node, Leadership leadership, IReadOnlyList<ConsensusMember> managers)
    {
        if (node.Manager is null)
        {
            return null;
        }

        var isLeader = leadership.LeaderId == node.Id;
        var voter = managers.FirstOrDefault(one => one.NodeId == node.Id && one.Voter);

        // A new manager counts for the quorum only when it has caught up, so it is not reported as reachable before.
        var isJoining = voter is null && managers.Count > 0 && node.Status.State == NodeState.Ready;
        var reachability = isJoining ? "unknown" : Reachability(voter?.Reachable, node.Status.State);
        return new Wire.ManagerStatus
        {
            Leader = isLeader ? true : null,
            Reachability = isLeader ? "reachable" : reachability,
            Addr = node.Manager.Address,
        };
    }

    private static string Reachability(bool? reachable, NodeState state) =>
        (reachable ?? state == NodeState.Ready) ? "reachable"
        : reachable is null && state == NodeState.Unknown ? "unknown"
        : "unreachable";
}

using System.Collections.Immutable;
using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Composes the messages of a session. Each part is included only when it has changed.</summary>
internal sealed class SessionUpdates(string sessionId, AssignmentSet assignments)
{
    private Node? _node;
    private ImmutableArray<ManagerAddress> _managers = [];
    private string? _trustRoot;
    private string? _issuingRoot;
    private ProxyConfiguration? _proxy;
    private ImmutableArray<string> _images;
    private ImmutableArray<UsedVolume> _volumes;
    private bool? _cleansUp;
    private ImmutableArray<RemovedNode> _removed = [];
    private ImmutableArray<Survivor> _survivors = [];

    /// <summary>Returns the next message, or <c>null</c> if nothing has changed.</summary>
    internal SessionMessage? Next(
        NetworkSnapshot snapshot,
        Node node,
        ProxyConfiguration proxy,
        ImmutableArray<string> images,
        ImmutableArray<UsedVolume> volumes
    )
    {
        var view = snapshot.View;
        var (removed, survivors) = (view.Cluster?.RemovedNodes ?? [], view.Cluster?.Survivors ?? []);
        var message = new SessionMessage
        {
            SessionId = sessionId,
            Node = IsSameMember(_node, node) ? null : node,
            Managers = ManagersOf(view) is var managers && managers.SequenceEqual(_managers) ? [] : managers,
            TrustRoot =
                view.Cluster is { } cluster && ClusterRoots.Trusted(cluster.RootCa) is { Length: > 0 } root && root != _trustRoot
                    ? root
                    : null,
            IssuingRoot =
                view.Cluster is { } now && ClusterRoots.IssuingDigest(now.RootCa) is { Length: > 0 } digest && digest != _issuingRoot
                    ? digest
                    : null,
            Recoveries = view.Cluster?.Recoveries,
            Assignments = assignments.Next(snapshot),
            Proxy = ReferenceEquals(proxy, _proxy) ? null : proxy,
            CleansUp = view.Cluster?.CleansUp == _cleansUp ? null : view.Cluster?.CleansUp,
            NeededImages = images == _images ? null : images,
            Volumes = volumes == _volumes ? null : volumes,
            RemovedNodes = removed.SequenceEqual(_removed) ? null : [.. removed.Select(one => one.NodeId)],
            Survivors = survivors.SequenceEqual(_survivors) ? null : survivors,
        };
        (_removed, _survivors) = (removed, survivors);
        (_proxy, _images, _volumes, _cleansUp) = (proxy, images, volumes, view.Cluster?.CleansUp);
        (_node, _managers, _trustRoot, _issuingRoot) = (
            node,
            managers,
            message.TrustRoot ?? _trustRoot,
            message.IssuingRoot ?? _issuingRoot
        );
        return
            message
                is { Node: null, Managers.IsEmpty: true, TrustRoot: null, IssuingRoot: null, Assignments: null, Proxy: null }
                    and { CleansUp: null, NeededImages: null, Volumes: null, RemovedNodes: null, Survivors: null }
            ? null
            : message;
    }

    internal static ImmutableArray<ManagerAddress> ManagersOf(StoreView view) =>
        [
            .. view
                .Nodes.Where(node => node.Manager is { Address.Length: > 0 })
                .Select(node => new ManagerAddress { NodeId = node.Id, Address = node.Manager!.Address }),
        ];

    /// <summary>Compares what a node needs to know about itself. Its status is the managers' own view.</summary>
    private static bool IsSameMember(Node? sent, Node node) =>
        sent is not null && sent.Role == node.Role && sent.Manager == node.Manager && Codec.AreEqual(sent.Spec, node.Spec);
}

using System.Collections.Immutable;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes;

/// <summary>What a node has answered about its volumes.</summary>
/// <param name="Error">Why there is no answer, or <c>null</c>.</param>
internal sealed record NodeCopies(string NodeId, ImmutableArray<VolumeCopy> Copies, string? Error)
{
    /// <summary>Whether the call failed, and may succeed when it is repeated.</summary>
    internal bool MayAnswerLater { get; init; }

    /// <inheritdoc cref="CopyList.Missing"/>
    internal ImmutableArray<string> Missing { get; init; } = [];

    /// <inheritdoc cref="CopyList.Removed"/>
    internal ImmutableArray<string>? Removed { get; init; }

    internal static NodeCopies Of(string nodeId, CopyList list) =>
        new(nodeId, list.Copies, null) { Missing = list.Missing, Removed = list.Removed };

    /// <summary>Returns what stands for the answer of a node that is down or was removed, and <c>null</c> for any other.</summary>
    internal static NodeCopies? OfAbsent(StoreView view, string nodeId) =>
        VolumeTexts.AbsenceOf(view.Nodes.Find(nodeId)) is { } absence ? new(nodeId, [], $"it {absence}") : null;

    /// <summary>Returns whether the node has not answered and is worth waiting for. Draining it is how an operator ends the wait.</summary>
    internal bool IsAwaited(StoreView view) =>
        MayAnswerLater
        && view.Nodes.Find(NodeId) is { Status.State: NodeState.Ready or NodeState.Suspect, Spec.Availability: not NodeAvailability.Drain };

    internal IEnumerable<VolumeCopy> Whole(string name) => Copies.Where(copy => copy.State != CopyState.Incoming && copy.Name == name);

    internal VolumeCopy? Live(string name) => Copies.FirstOrDefault(copy => copy.State == CopyState.Live && copy.Name == name);
}

/// <summary>Reaches the volumes of the cluster's nodes.</summary>
/// <param name="dial"><c>null</c> for a manager without connections to nodes, which then knows only what it has placed.</param>
internal sealed class VolumeNodes(IObjectStore store, VolumeDialer? dial)
{
    /// <summary>Lists the volumes of a node that cannot be dialled. Only the leader has this way.</summary>
    internal Func<string, CancellationToken, Task<CopyList?>>? AskSession { get; init; }

    /// <exception cref="RpcFault">The node was removed.</exception>
    internal string AddressOf(string nodeId) =>
        TaskExecs.AddressOf(store.View.Nodes.Find(nodeId) ?? throw new RpcFault(RpcStatus.NotFound, $"node {nodeId} was removed"));

    /// <inheritdoc cref="AddressOf"/>
    internal INodeVolumes Of(string nodeId) =>
        dial?.Invoke(AddressOf(nodeId), nodeId)
        ?? throw new RpcFault(RpcStatus.FailedPrecondition, "this manager cannot reach the volumes of nodes");

    /// <param name="copy">The copy as the node has listed it.</param>
    internal Task ChangeAsync(string nodeId, VolumeCopy copy, CopyAction action, CancellationToken cancellation)
    {
        // A copy without a record has no identity.
        var seen = copy.DataId.Length > 0 ? new VolumeData { Id = copy.DataId, Generation = copy.Generation } : null;
        return Of(nodeId)
            .ChangeAsync(
                new CopyChange
                {
                    CopyId = copy.Id,
                    Action = action,
                    Data = seen,
                },
                cancellation
            );
    }

    /// <summary>Asks all nodes at once.</summary>
    internal Task<NodeCopies[]> SurveyAsync(CopyQuery query, CancellationToken cancellation) =>
        Task.WhenAll(store.View.Nodes.Select(node => AskAsync(node.Id, query, cancellation)));

    internal async Task<NodeCopies> AskAsync(string nodeId, CopyQuery query, CancellationToken cancellation)
    {
        if (NodeCopies.OfAbsent(store.View, nodeId) is { } absent)
        {
            return absent;
        }

        try
        {
            return NodeCopies.Of(nodeId, await Of(nodeId).ListAsync(query, cancellation));
        }
        catch (RpcFault fault)
        {
            var mayAnswer = dial is not null;
            if (mayAnswer && AskSession is not null && await AskSession(nodeId, cancellation) is { } list)
            {
                return NodeCopies.Of(nodeId, list);
            }

            return new NodeCopies(nodeId, [], fault.Message) { MayAnswerLater = mayAnswer };
        }
    }
}

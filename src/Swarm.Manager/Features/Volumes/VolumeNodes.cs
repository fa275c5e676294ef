using System.Collections.Immutable;
using Swarm.Manager.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Volumes;

/// <summary>What a node has answered about its volumes.</summary>
/// <param name="Error">Why there is no answer, or <c>null</c>.</param>
internal sealed record NodeCopies(string NodeId, ImmutableArray<VolumeCopy> Copies, string? Error)
{
    /// <summary>Whether the call failed, and may succeed when it is repeated.</summary>
    internal bool MayAnswerLater { get; init; }

    internal VolumeCopy? Live(string name) => Copies.FirstOrDefault(copy => copy.State == CopyState.Live && copy.Name == name);
}

/// <summary>Reaches the volumes of the cluster's nodes.</summary>
/// <param name="dial"><c>null</c> for a manager without connections to nodes, which then knows only what it has placed.</param>
internal sealed class VolumeNodes(IObjectStore store, VolumeDialer? dial)
{
    /// <exception cref="RpcFault">The node was removed.</exception>
    internal string AddressOf(string nodeId) =>
        TaskExecs.AddressOf(store.View.Nodes.Find(nodeId) ?? throw new RpcFault(RpcStatus.NotFound, $"node {nodeId} was removed"));

    /// <inheritdoc cref="AddressOf"/>
    internal INodeVolumes Of(string nodeId) =>
        dial?.Invoke(AddressOf(nodeId), nodeId)
        ?? throw new RpcFault(RpcStatus.FailedPrecondition, "this manager cannot reach the volumes of nodes");

    internal Task ChangeAsync(string nodeId, string copyId, CopyAction action, CancellationToken cancellation) =>
        Of(nodeId).ChangeAsync(new CopyChange { CopyId = copyId, Action = action }, cancellation);

    /// <summary>Asks all nodes at once.</summary>
    internal Task<NodeCopies[]> SurveyAsync(CopyQuery query, CancellationToken cancellation) =>
        Task.WhenAll(store.View.Nodes.Select(node => AskAsync(node.Id, query, cancellation)));

    internal async Task<NodeCopies> AskAsync(string nodeId, CopyQuery query, CancellationToken cancellation)
    {
        if (VolumeTexts.AbsenceOf(store.View.Nodes.Find(nodeId)) is { } absence)
        {
            return new NodeCopies(nodeId, [], $"it {absence}");
        }

        try
        {
            return new NodeCopies(nodeId, (await Of(nodeId).ListAsync(query, cancellation)).Copies, null);
        }
        catch (RpcFault fault)
        {
            return new NodeCopies(nodeId, [], fault.Message) { MayAnswerLater = dial is not null && !fault.IsUnknownCall };
        }
    }
}

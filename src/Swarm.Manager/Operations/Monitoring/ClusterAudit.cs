using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Monitoring;

/// <param name="Node">The node's host name.</param>
/// <param name="Problem">Why its records are missing, or <c>null</c> if it has answered.</param>
public sealed record NodeAudit(string Node, IReadOnlyList<AuditRecord> Records, string? Problem = null);

/// <summary>Reads the audit trails of nodes. Reads this manager's replica, so it also works without a quorum.</summary>
public sealed class ClusterAudit(IObjectStore store, INodeWorkClient client)
{
    /// <param name="node">
    /// The name or ID of a node, or empty for all managers. Workers are asked only by name, because they could displace the others' records
    /// with false ones.
    /// </param>
    /// <exception cref="ControlException">404: there is no such node.</exception>
    public async Task<IReadOnlyList<NodeAudit>> ReadAsync(string node, AuditQuery query, CancellationToken cancellation)
    {
        var view = store.View;
        var managers = view.Nodes.Where(one => one.Role == NodeRole.Manager);
        var asked = node.Length > 0 ? [view.Node(node)] : managers;
        return await Task.WhenAll(asked.Select(one => AskAsync(one, query, cancellation)));
    }

    private async Task<NodeAudit> AskAsync(Node node, AuditQuery query, CancellationToken cancellation)
    {
        var name = node.Description.Hostname.Length > 0 ? node.Description.Hostname : node.Id;
        try
        {
            var response = await client.AuditAsync(TaskExecs.AddressOf(node), node.Id, query, cancellation);
            return new NodeAudit(name, response.Records);
        }
        catch (RpcFault fault)
        {
            return new NodeAudit(name, [], fault.Message);
        }
    }
}

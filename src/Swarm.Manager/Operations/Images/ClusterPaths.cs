using Swarm.Manager.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Images;

/// <summary>Asks the nodes which sources of mounts they have.</summary>
internal sealed class ClusterPaths(IObjectStore store, INodeWorkClient client)
{
    internal Task<Answer[]> AskAsync(string[] paths, string[] volumes, CancellationToken cancellation)
    {
        var request = new MountSourcesRequest { Paths = [.. paths], Volumes = [.. volumes] };
        return Task.WhenAll(
            store.View.Nodes.Select(async node =>
            {
                var found = await AskAsync(node, request, cancellation);
                var name = TerminalText.Printable(node.Description.Hostname);
                return found is null
                    ? new Answer(name, false, [], [], [])
                    : new(name, true, [.. found.Existing], [.. found.WithData], [.. found.OfDocker]);
            })
        );
    }

    /// <summary>Returns whether a node has files there, or <c>null</c> if it does not respond.</summary>
    internal async Task<bool?> HasAsync(Node node, AwaitedData data, CancellationToken cancellation)
    {
        MountSourcesRequest request = data.IsPath ? new() { Paths = [data.Name], NeedsFiles = true } : new() { Volumes = [data.Name] };
        return !(await AskAsync(node, request, cancellation))?.WithData.IsEmpty;
    }

    private async Task<MountSources?> AskAsync(Node node, MountSourcesRequest request, CancellationToken cancellation)
    {
        if (node.Status.State != NodeState.Ready)
        {
            return null;
        }

        try
        {
            return await client.PathsAsync(TaskExecs.AddressOf(node), node.Id, request, cancellation);
        }
        catch (RpcFault)
        {
            return null;
        }
    }

    /// <inheritdoc cref="MountSources"/>
    internal sealed record Answer(string Node, bool HasAnswered, string[] Existing, string[] WithData, string[] OfDocker);
}

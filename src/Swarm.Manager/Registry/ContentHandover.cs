using Swarm.Manager.Control.Requests;
using Swarm.Manager.Inventory;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Images;
using Swarm.Store;

namespace Swarm.Manager.Registry;

/// <summary>
/// Copies what only one manager stores to another, before it is demoted. Its machine may be switched off right afterwards.
/// </summary>
public sealed class ContentHandover(IObjectStore store, IRegistryPeers peers, TimeProvider time)
{
    /// <summary>A node that has just been promoted needs some seconds until it stores content.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(250);

    /// <summary>Copies nothing from a node that is down: its demotion deletes nothing, and the quorum may depend on it.</summary>
    /// <exception cref="ControlException">No other manager takes the content.</exception>
    public async Task RunAsync(Node node, CancellationToken cancellation)
    {
        var data = new DataInventory(await store.ReadAsync(cancellation));
        foreach (var digest in data.ArchiveDigests.Union(DataInventory.DigestsOf(data.OwnManifests)))
        {
            var started = time.GetTimestamp();
            while (await TryCopyAsync(node, digest, cancellation) is { } failure)
            {
                if (time.GetElapsedTime(started) > Patience)
                {
                    throw ControlException.FailedPrecondition(
                        $"node {node.Description.Hostname} has the last copy of images or sent files, and {failure}. "
                            + "Remove the cause, or use `swarm node demote --force`"
                    );
                }

                await Task.Delay(Retry, time, cancellation);
            }
        }
    }

    /// <summary>Returns why the blob is still on this manager alone, or <c>null</c>.</summary>
    private async Task<string?> TryCopyAsync(Node node, string digest, CancellationToken cancellation)
    {
        var view = store.View;
        var staying = view
            .Nodes.Where(other => other.Id != node.Id && other.Spec.Role == NodeRole.Manager && DataItem.IsInReach(view, other.Id))
            .ToList();
        if (
            view.RegistryBlobs.Find(digest) is not { } blob
            || !blob.Holders.Contains(node.Id)
            || !DataItem.IsInReach(view, node.Id)
            || staying.Exists(other => blob.Holders.Contains(other.Id))
        )
        {
            return null;
        }

        string? failure = null;
        foreach (var target in staying)
        {
            try
            {
                await RegistryReplication.StoreAsync(peers, target, digest, blob.Size, [node], cancellation);
                await new RegistryCatalog(store).ChangeHoldersAsync(
                    digest,
                    holders => [.. holders.Prepend(target.Id).Distinct()],
                    cancellation
                );
                return null;
            }
            catch (RpcFault fault)
            {
                failure = $"manager {target.Description.Hostname} cannot store them: {fault.Message}";
            }
        }

        return failure;
    }
}

using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

/// <summary>Records what only operators know about data: that it was saved, and where it is after a restore.</summary>
public sealed class InventoryControl(IObjectStore store)
{
    public Task RecordSetAsync(DateTimeOffset at, bool isComplete, CancellationToken cancellation) =>
        UpdateAsync(
            view => view.Cluster! with { BackedUpAt = at, CompleteBackupAt = isComplete ? at : view.Cluster.CompleteBackupAt },
            cancellation
        );

    /// <summary>Does nothing for a volume or a path that the inventory does not list.</summary>
    public Task RecordVolumeAsync(string name, string nodeId, VolumeBackup backup, CancellationToken cancellation) =>
        UpdateAsync(
            view =>
            {
                if (
                    view.Volumes.FirstOrDefault(volume =>
                        volume.Name == name && volume.Data?.Id == backup.DataId && volume.NodeId == nodeId
                    ) is
                    { } saved
                )
                {
                    return saved with
                    {
                        Backup = backup.SetFile.Length > 0 ? backup : backup with { SetFile = saved.Backup?.SetFile ?? "" },
                    };
                }

                if (view.Nodes.Find(nodeId) is { } node && node.LocalVolumes.FirstOrDefault(volume => volume.Name == name) is { } local)
                {
                    return node with { LocalVolumes = node.LocalVolumes.Replace(local, local with { BackedUpAt = backup.At }) };
                }

                return WithBackup(
                    view,
                    new NodeDataBackup
                    {
                        Name = name,
                        NodeId = nodeId,
                        At = backup.At,
                    }
                );
            },
            cancellation
        );

    /// <summary>Lets the tasks that wait for some data start on the node that has got its backup, even if that had no files.</summary>
    /// <param name="reference">NAME@HOST, with the host name that the backup has.</param>
    public Task RecordRestoreAsync(string reference, string node, CancellationToken cancellation) =>
        UpdateAsync(
            view =>
            {
                var host = VolumeControl.NodeOf(view, node);
                var meant = view.Cluster!.AwaitedData.Where(data => data.Reference == reference || IsShare(data)).ToList();
                return meant.Count == 0 ? null : WithFound(view.Cluster, meant, host);

                // A set has a share once, under the name of any host that had mounted it.
                bool IsShare(AwaitedData data) => data.IsShared && reference.StartsWith($"{data.Name}@", StringComparison.Ordinal);
            },
            cancellation
        );

    /// <summary>Lets tasks start without data that a restore has not brought back.</summary>
    /// <inheritdoc cref="Meant"/>
    public Task GiveUpAsync(string reference, CancellationToken cancellation) =>
        UpdateAsync(
            view => view.Cluster! with { AwaitedData = view.Cluster.AwaitedData.RemoveRange(Meant(view, reference)) },
            cancellation
        );

    /// <summary>Records the node on which an operator has put such data.</summary>
    /// <param name="has">Asks a node whether it has files there. It returns <c>null</c> if the node does not respond.</param>
    /// <inheritdoc cref="Meant"/>
    public async Task LocateAsync(string reference, string node, Func<Node, AwaitedData, Task<bool?>> has, CancellationToken cancellation)
    {
        var seen = await store.ReadAsync(cancellation);
        var meant = Meant(seen, reference);
        if (meant.Select(data => data.Reference).Distinct().ToList() is { Count: > 1 } several)
        {
            throw new ControlException(409, $"several nodes had {reference}: write {string.Join(" or ", several)}");
        }

        // A backup of an earlier version has only the template of a name, which no node can look for.
        var host = seen.Node(node);
        if (!meant[0].Name.Contains("{{", StringComparison.Ordinal) && await has(host, meant[0]) is var isFound and not true)
        {
            if (isFound == false)
            {
                await UpdateAsync(view => WithEmptyNode(view, reference, host), cancellation);
            }

            var obstacle = isFound is null ? "does not respond" : $"has no files in {meant[0].Name}";
            throw new ControlException(409, $"node {node} {obstacle}: put the files there first, or start without them with --empty");
        }

        await UpdateAsync(view => WithFound(view.Cluster!, Meant(view, reference), host), cancellation);
    }

    private static Cluster WithFound(Cluster cluster, List<AwaitedData> found, Node host) =>
        cluster with
        {
            AwaitedData = AwaitedData.Remaining([
                .. cluster.AwaitedData.Except(found),
                .. found.Select(data => data with { NodeId = host.Id }),
            ]),
        };

    /// <summary>The operator will copy files to the node, and the leader's own search must not take the first ones for all.</summary>
    private static Cluster? WithEmptyNode(StoreView view, string reference, Node host)
    {
        var sought = Meant(view, reference).FindAll(data => data.NodeId.Length == 0 && data.Hostname == host.Description.Hostname);
        var all = view.Cluster!.AwaitedData.Select(data => sought.Contains(data) ? data with { EmptyNodeId = host.Id } : data);
        return sought.Count == 0 ? null : view.Cluster with { AwaitedData = [.. all] };
    }

    /// <summary>Also forgets the backups of data that has left the inventory.</summary>
    private static Cluster? WithBackup(StoreView view, NodeDataBackup saved)
    {
        var listed = new DataInventory(view).All.SelectMany(item => item.Holders, (item, nodeId) => (item.Name, nodeId)).ToHashSet();
        if (!listed.Remove((saved.Name, saved.NodeId)))
        {
            return null;
        }

        var others = view.Cluster!.NodeDataBackups.Where(other => listed.Contains((other.Name, other.NodeId)));
        return view.Cluster with { NodeDataBackups = [.. others.Append(saved).TakeLast(NodeDataBackup.MaxPerCluster)] };
    }

    /// <param name="reference">NAME, or NAME@HOST with the host name that the backup has.</param>
    /// <exception cref="ControlException">404: no task waits for such data.</exception>
    private static List<AwaitedData> Meant(StoreView view, string reference)
    {
        var all = view.Cluster!.AwaitedData;
        var meant = all.Where(data => data.Reference == reference || (data.Name == reference && data.NodeId.Length == 0)).ToList();
        if (meant.Count == 0)
        {
            throw ControlException.NotFound($"no task waits for {reference}");
        }

        return meant;
    }

    private Task<bool> UpdateAsync(Func<StoreView, IStoreObject?> change, CancellationToken cancellation) =>
        store.CommitAsync(
            view => (change(view) is { } record ? new StoreTransaction().Update(record) : new StoreTransaction(), true),
            nameTaken: null,
            cancellation
        );
}

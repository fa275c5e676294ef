using Swarm.Manager.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

/// <summary>Records what only operators know about data: that it was saved, and where it is after a restore.</summary>
internal sealed class InventoryControl(IObjectStore store)
{
    internal Task RecordSetAsync(DateTimeOffset at, CancellationToken cancellation) =>
        UpdateAsync(view => view.Cluster! with { BackedUpAt = at }, cancellation);

    /// <summary>Does nothing for a volume that the inventory does not list.</summary>
    internal Task RecordVolumeAsync(string name, string nodeId, VolumeBackup backup, CancellationToken cancellation) =>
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

                return null;
            },
            cancellation
        );

    /// <summary>Ends the wait for data that a restore has not brought back.</summary>
    /// <param name="reference">NAME, or NAME@HOST with the host name that the backup has.</param>
    /// <param name="node">The node that has the data now, or empty to give it up.</param>
    /// <exception cref="ControlException">404: no task waits for such data.</exception>
    internal Task ReleaseAsync(string reference, string node, CancellationToken cancellation) =>
        UpdateAsync(
            view =>
            {
                var all = view.Cluster!.AwaitedData;
                var meant = all.Where(data => data.Reference == reference || (data.Name == reference && data.NodeId.Length == 0)).ToList();
                if (meant.Count == 0)
                {
                    throw ControlException.NotFound($"no task waits for {reference}");
                }

                if (node.Length == 0)
                {
                    return view.Cluster with { AwaitedData = all.RemoveRange(meant) };
                }

                if (meant.Select(data => data.Reference).Distinct().ToList() is { Count: > 1 } several)
                {
                    throw new ControlException(409, $"several nodes had {reference}: write {string.Join(" or ", several)}");
                }

                return view.Cluster with
                {
                    AwaitedData = [.. all.Except(meant), .. meant.Select(data => data with { NodeId = view.Node(node).Id })],
                };
            },
            cancellation
        );

    private Task<bool> UpdateAsync(Func<StoreView, IStoreObject?> change, CancellationToken cancellation) =>
        store.CommitAsync(
            view => (change(view) is { } record ? new StoreTransaction().Update(record) : new StoreTransaction(), true),
            nameTaken: null,
            cancellation
        );
}

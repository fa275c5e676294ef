using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Images;

/// <summary>Deletes the records of tags that cannot be trusted, or that decide nothing any more. Not thread-safe.</summary>
internal sealed class TagCleanup(IObjectStore store, ImageSearch search, TimeProvider time)
{
    /// <summary>Time between two searches for unused records, which ask each manager about each candidate.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    private long _searched = time.GetTimestamp();

    /// <summary>Returns a warning if the store did not take a deletion.</summary>
    internal async Task<string?> DeleteDueAsync(CancellationToken cancellation)
    {
        if (store.Leadership.LeaderId is null)
        {
            return null;
        }

        try
        {
            if (!TagRecords.AreKept(store.View))
            {
                await DeleteUntrustedAsync(cancellation);
            }
            else if (time.GetElapsedTime(_searched) >= Interval)
            {
                await DeleteUnusedAsync(cancellation);
                _searched = time.GetTimestamp();
            }

            return null;
        }
        catch (Exception e) when (e is NoLeaderException or ControlException or IOException)
        {
            return $"outdated records of image tags cannot be deleted: {e.Message}";
        }
    }

    private static IEnumerable<RegistryTag> RecordsOf(StoreView view) =>
        view.RegistryTags.Where(record => record.Repository == OwnRepositories.Tags);

    /// <summary>After its upgrade, a record would hide what a manager of 1.4 has built since. 1.6 deletes this with the gate.</summary>
    private async Task DeleteUntrustedAsync(CancellationToken cancellation)
    {
        foreach (var records in RecordsOf(store.View).Chunk(StoreTransaction.MaxChanges))
        {
            await DeleteAsync(records, cancellation);
        }
    }

    /// <summary>A record without an image or a manager only keeps an earlier image from taking the tag, so it goes with the last.</summary>
    private async Task DeleteUnusedAsync(CancellationToken cancellation)
    {
        var view = store.View;
        foreach (var record in RecordsOf(view))
        {
            if (record.Digest.Length > 0 && view.Nodes.Find(record.NodeId) is { Role: NodeRole.Manager })
            {
                continue;
            }

            var managers = await search.AskManagersAsync(record.Name, cancellation);
            if (managers.Any(one => one.Image is null))
            {
                return;
            }

            if (!managers.Any(one => one.HasOwnTag))
            {
                await DeleteAsync([record], cancellation);
            }
        }
    }

    /// <summary>Spares the records that were written since they were read.</summary>
    private Task<bool> DeleteAsync(RegistryTag[] records, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var change = new StoreTransaction();
                foreach (var record in records.Where(one => view.RegistryTags.Find(one.Id)?.Meta.Version == one.Meta.Version))
                {
                    change.Delete(record);
                }

                return (change, change.Count > 0);
            },
            nameTaken: null,
            cancellation
        );
}

using Swarm.Manager.Control.Requests;
using Swarm.Manager.Inventory;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Registry;

/// <summary>Deletes images of the registry together with the blobs that only they use, so that their room is free at once.</summary>
public sealed class RegistryRemoval(IObjectStore store)
{
    /// <summary>How long a push may take to use what it has claimed. See <see cref="RepositoryLink.IsClaimed"/>.</summary>
    internal static readonly TimeSpan ClaimLifetime = TimeSpan.FromHours(1);

    /// <summary>Deletes a tag or a manifest, and then the image unless something else needs it.</summary>
    /// <returns>False if the repository does not contain it.</returns>
    public async Task<bool> RemoveAsync(string repository, string reference, CancellationToken cancellation)
    {
        var image = RegistryCatalog.FindManifest(await store.ReadAsync(cancellation), repository, reference);
        if (!await new RegistryCatalog(store).DeleteAsync(repository, reference, cancellation))
        {
            return false;
        }

        if (image is not null)
        {
            await DeleteUnneededAsync(image, cancellation);
        }

        return true;
    }

    /// <summary>Deletes the least recently pushed image that has no tag, or only tags beyond the configured number.</summary>
    /// <param name="helps">Tells whether the deletion of an image would make room where it is needed.</param>
    /// <returns>False if there is none, or if the automatic cleanup is off.</returns>
    public async Task<bool> TryEvictAsync(Func<RegistryManifest, bool> helps, CancellationToken cancellation)
    {
        if (Choose(store.View, helps) is null || await store.CommitAsync(Decide, nameTaken: null, cancellation) is not { } image)
        {
            return false;
        }

        await DeleteUnneededAsync(image, cancellation);
        return true;

        (StoreTransaction, RegistryManifest?) Decide(StoreView view)
        {
            var (change, chosen) = (new StoreTransaction(), Choose(view, helps));
            if (chosen is not null)
            {
                change.Delete(chosen);
                TagsOf(view, chosen).ForEach(tag => change.Delete(tag));
            }

            return (change, chosen);
        }
    }

    private static bool IsClaimed(StoreView view, string repository, string digest) =>
        view.RegistryBlobs.Find(digest)?.LinkOf(repository) is { IsClaimed: true } link && view.Now - link.LinkedAt < ClaimLifetime;

    private static List<RegistryTag> TagsOf(StoreView view, RegistryManifest image) =>
        [.. view.RegistryTags.Where(tag => tag.Repository == image.Repository && tag.Digest == image.Digest)];

    private static RegistryManifest? Choose(StoreView view, Func<RegistryManifest, bool> helps)
    {
        if (view.Cluster is not { CleansUp: true } || view.RegistryManifests.Count == 0)
        {
            return null;
        }

        var inUse = new DataInventory(view).NeededManifests();
        return RegistryGarbage
            .UnneededManifests(view, view.RegistryTags.Except(RegistryGarbage.ExcessTags(view, inUse, view.Now)), inUse)
            .Where(one => !RegistryMirror.Contains(one.Repository) && !IsClaimed(view, one.Repository, one.Digest))
            .OrderBy(one => one.Meta.UpdatedAt)
            .FirstOrDefault(one => helps(one) && TagsOf(view, one).Count < StoreTransaction.MaxChanges);
    }

    /// <summary>What is left if this is interrupted goes with the ordinary garbage.</summary>
    private async Task DeleteUnneededAsync(RegistryManifest image, CancellationToken cancellation)
    {
        if (!await store.CommitAsync(DeleteManifest, nameTaken: null, cancellation))
        {
            return;
        }

        foreach (var child in RegistryCatalog.ChildrenOf(store.View, image).ToList())
        {
            await DeleteUnneededAsync(child, cancellation);
        }

        await store.CommitAsync(UnlinkBlobs, nameTaken: null, cancellation);

        (StoreTransaction, bool IsGone) DeleteManifest(StoreView view)
        {
            if (view.RegistryManifests.Find(image.Id) is not { } current)
            {
                return (new StoreTransaction(), true);
            }

            var unneeded = RegistryGarbage.UnneededManifests(view, view.RegistryTags, new DataInventory(view).NeededManifests());
            var goes = !IsClaimed(view, image.Repository, image.Digest) && unneeded.Any(one => one.Id == image.Id);
            return (goes ? new StoreTransaction().Delete(current) : new StoreTransaction(), goes);
        }

        (StoreTransaction, bool) UnlinkBlobs(StoreView view)
        {
            var used = DataInventory.DigestsOf(view.RegistryManifests.Where(one => one.Repository == image.Repository));
            var change = new StoreTransaction();
            foreach (var blob in DataInventory.DigestsOf([image]).Except(used).Select(view.RegistryBlobs.Find))
            {
                if (blob?.LinkOf(image.Repository) is not null && !IsClaimed(view, image.Repository, blob.Id))
                {
                    RegistryCatalog.Unlink(change, blob, [image.Repository]);
                }
            }

            return (change, true);
        }
    }
}

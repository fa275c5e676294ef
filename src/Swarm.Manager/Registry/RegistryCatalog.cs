using System.Collections.Immutable;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Inventory;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Registry;

/// <summary>
/// The repositories of the cluster's registry: which blobs, manifests and tags each contains. Every change is one
/// transaction.
/// </summary>
public sealed class RegistryCatalog(IObjectStore store)
{
    /// <summary>
    /// How long a repository keeps a blob that no manifest uses, because the push that needs it may still be running.
    /// </summary>
    public static readonly TimeSpan UnusedLifetime = TimeSpan.FromHours(24);

    /// <summary>
    /// Returns whether a repository contains a blob. Blobs of other repositories are not visible in this one.
    /// </summary>
    public static bool Contains(StoreView view, string repository, string digest) =>
        view.RegistryBlobs.Find(digest)?.LinkOf(repository) is not null;

    /// <summary>Returns whether those who may pull from a repository may read a blob that the registry has.</summary>
    public static bool IsReadable(StoreView view, string repository, string digest)
    {
        if (view.RegistryBlobs.Find(digest) is not { Holders.IsEmpty: false } blob)
        {
            return false;
        }

        return blob.LinkOf(repository)?.Proof switch
        {
            LinkProof.Provided => true,

            // A mirror's link without proof may name any blob. It is valid only if the blob was never pushed, and so is public.
            LinkProof.Unknown => !RegistryMirror.Contains(repository)
                || blob.Repositories.All(link => RegistryMirror.Contains(link.Repository)),
            _ => false,
        };
    }

    /// <summary>Returns whether a repository has accepted a manifest, and may read all these blobs.</summary>
    public static bool HasImage(StoreView view, string digest, IReadOnlyList<string> blobs) =>
        view.RegistryBlobs.Find(digest) is { } content
        && content.Repositories.Any(link =>
            FindManifest(view, link.Repository, digest) is not null && blobs.All(blob => IsReadable(view, link.Repository, blob))
        );

    /// <summary>Returns whether a repository contains anything. The content of a manifest is a blob, too.</summary>
    public static bool Exists(StoreView view, string repository) =>
        view.RegistryBlobs.Any(blob => blob.Repositories.Any(link => link.Repository == repository));

    /// <summary>Returns whether a repository may grow by a blob of this size.</summary>
    public static bool HasRoom(StoreView view, string repository, long size) => size <= RoomOf(view, repository);

    /// <summary>Returns the number of bytes by which a repository may grow.</summary>
    public static long RoomOf(StoreView view, string repository)
    {
        if (view.Cluster?.Registry is not { Quota: > 0 and var quota })
        {
            return long.MaxValue;
        }

        return quota - view.RegistryBlobs.Where(blob => blob.LinkOf(repository) is not null).Sum(blob => blob.Size);
    }

    /// <summary>Distinguishes the two kinds of references to a manifest: digests and tags.</summary>
    public static bool IsDigest(string reference) => reference.Contains(':', StringComparison.Ordinal);

    /// <summary>Finds a manifest by tag or digest.</summary>
    public static RegistryManifest? FindManifest(StoreView view, string repository, string reference)
    {
        var digest = IsDigest(reference) ? reference : view.RegistryTags.Find(RegistryTag.IdOf(repository, reference))?.Digest;
        return digest is null ? null : view.RegistryManifests.Find(RegistryManifest.IdOf(repository, digest));
    }

    /// <summary>Returns the manifests of an index that its repository contains.</summary>
    internal static IEnumerable<RegistryManifest> ChildrenOf(StoreView view, RegistryManifest index) =>
        index
            .References.Select(digest => view.RegistryManifests.Find(RegistryManifest.IdOf(index.Repository, digest)))
            .OfType<RegistryManifest>();

    /// <summary>Adds a blob to a repository.</summary>
    /// <param name="holders">Node IDs of managers that store it durably. Empty if another registry has only announced it.</param>
    public Task AddBlobAsync(string repository, string digest, long size, IReadOnlyList<string> holders, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var known = view.RegistryBlobs.Find(digest);
                var blob = known ?? new RegistryBlob { Id = digest, Size = size };
                if (holders.Count > 0)
                {
                    blob = blob with { Size = size, Holders = [.. blob.Holders.Union(holders, StringComparer.Ordinal)] };
                }

                var added = holders.Count > 0 ? Provided(repository) : Announced(repository, size);
                blob = Linked(blob, holders.Count > 0 ? added : blob.LinkOf(repository) ?? added);
                var change = new StoreTransaction();
                return (known is null ? change.Create(blob) : change.Update(blob), blob);
            },
            nameTaken: null,
            cancellation,
            readsOtherObjects: false
        );

    /// <summary>Records that a manager no longer stores a blob. The leader then has it copied again.</summary>
    public Task RemoveHolderAsync(string digest, string nodeId, CancellationToken cancellation) =>
        ChangeHoldersAsync(digest, holders => holders.Remove(nodeId), cancellation);

    internal Task ChangeHoldersAsync(
        string digest,
        Func<ImmutableArray<string>, ImmutableArray<string>> changed,
        CancellationToken cancellation
    ) =>
        store.CommitAsync(
            view =>
            {
                var change = new StoreTransaction();
                if (view.RegistryBlobs.Find(digest) is { } blob && !changed(blob.Holders).SequenceEqual(blob.Holders))
                {
                    change.Update(blob with { Holders = changed(blob.Holders) });
                }

                return (change, digest);
            },
            nameTaken: null,
            cancellation
        );

    /// <summary>
    /// Adds an existing blob to a repository, or keeps it there for another <see cref="UnusedLifetime"/>. Returns false
    /// if the registry does not have it.
    /// </summary>
    public Task<bool> TryLinkAsync(string repository, string digest, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
                view.RegistryBlobs.Find(digest) is { } blob
                    ? (new StoreTransaction().Update(Linked(blob, blob.LinkOf(repository) ?? Provided(repository))), true)
                    : (new StoreTransaction(), false),
            nameTaken: null,
            cancellation
        );

    /// <summary>Returns whether a push that relies on a blob or a manifest must claim it with <see cref="TryLinkAsync"/>.</summary>
    public static bool NeedsClaim(StoreView view, string repository, string digest) =>
        view.RegistryBlobs.Find(digest)?.LinkOf(repository) is { } link
        && (!link.IsClaimed || view.Now - link.LinkedAt > RegistryRemoval.ClaimLifetime / 12);

    /// <summary>Returns whether a push that relies on the manifest must renew it with <see cref="TryRenewAsync"/>.</summary>
    public bool IsOld(RegistryManifest manifest) => store.View.Now - manifest.Meta.UpdatedAt > RegistryGarbage.UntaggedLifetime / 2;

    /// <summary>Restarts the time for which a manifest is kept. Returns false if it has been removed.</summary>
    public Task<bool> TryRenewAsync(RegistryManifest manifest, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
                view.RegistryManifests.Find(manifest.Id) is { } current
                    ? (new StoreTransaction().Update(current), true)
                    : (new StoreTransaction(), false),
            nameTaken: null,
            cancellation
        );

    /// <summary>Adds a manifest, whose content and references the repository already contains, and sets a tag.</summary>
    /// <param name="tag">The tag to set, or <c>null</c> for none.</param>
    /// <param name="refreshesTag">Whether to update the time of the tag even if it already has this manifest.</param>
    /// <returns>The digest of a missing reference, in which case nothing was written, or <c>null</c>.</returns>
    public Task<string?> PutManifestAsync(
        RegistryManifest manifest,
        string? tag,
        CancellationToken cancellation,
        bool refreshesTag = false
    ) =>
        store.CommitAsync<string?>(
            view =>
            {
                var change = new StoreTransaction();
                foreach (var digest in manifest.References.Append(manifest.Digest).Distinct(StringComparer.Ordinal))
                {
                    if (!Contains(view, manifest.Repository, digest))
                    {
                        return (new StoreTransaction(), digest);
                    }

                    // The write also conflicts with a concurrent removal of the link.
                    var blob = view.RegistryBlobs.Find(digest)!;
                    var link = blob.LinkOf(manifest.Repository)!;
                    var awaitsIndex = tag is null && digest == manifest.Digest;
                    change.Update(Linked(blob, link, isClaimed: awaitsIndex));
                }

                // These writes conflict with a concurrent removal of the manifest, or of those in its index.
                _ = view.RegistryManifests.Find(manifest.Id) is { } known ? change.Update(known) : change.Create(manifest);
                foreach (var child in ChildrenOf(view, manifest))
                {
                    change.Update(child);
                }

                if (tag is not null)
                {
                    SetTag(view, change, manifest, tag, refreshesTag);
                }

                return (change, null);
            },
            nameTaken: null,
            cancellation
        );

    /// <summary>Deletes a tag, or a manifest with all its tags. Without its tag, a manifest remains available by its digest.</summary>
    /// <param name="reference">A tag or a digest.</param>
    /// <returns>False if the repository does not contain it.</returns>
    public async Task<bool> DeleteAsync(string repository, string reference, CancellationToken cancellation)
    {
        if (!IsDigest(reference))
        {
            return await DeleteTagAsync(repository, reference, cancellation);
        }

        var data = new DataInventory(await store.ReadAsync(cancellation));
        var affected = data.OwnManifests.Where(one =>
            one.Repository == repository && (one.Digest == reference || one.References.Contains(reference))
        );
        foreach (var needed in affected.Where(one => data.NeedsOf(one.Digest).Any()))
        {
            await KeepForServicesAsync(needed, cancellation);
        }

        return await DeleteManifestAsync(repository, reference, cancellation);
    }

    /// <summary>
    /// The registry's protocol has no way to force a deletion, so an image that services need is moved instead of refused.
    /// </summary>
    private async Task KeepForServicesAsync(RegistryManifest manifest, CancellationToken cancellation)
    {
        const string kept = OwnRepositories.Images;
        foreach (var child in ChildrenOf(store.View, manifest))
        {
            await KeepForServicesAsync(child, cancellation);
        }

        foreach (var digest in DataInventory.DigestsOf([manifest]))
        {
            await TryLinkAsync(kept, digest, cancellation);
        }

        await PutManifestAsync(
            manifest with
            {
                Id = RegistryManifest.IdOf(kept, manifest.Digest),
                Repository = kept,
            },
            tag: null,
            cancellation
        );
    }

    private Task<bool> DeleteTagAsync(string repository, string tag, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
                view.RegistryTags.Find(RegistryTag.IdOf(repository, tag)) is { } found
                    ? (new StoreTransaction().Delete(found), true)
                    : (new StoreTransaction(), false),
            nameTaken: null,
            cancellation
        );

    private Task<bool> DeleteManifestAsync(string repository, string digest, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var change = new StoreTransaction();
                if (view.RegistryManifests.Find(RegistryManifest.IdOf(repository, digest)) is not { } manifest)
                {
                    return (change, false);
                }

                change.Delete(manifest);
                var tags = view.RegistryTags.Where(tag => tag.Repository == repository && tag.Digest == digest).ToList();
                if (tags.Count >= StoreTransaction.MaxChanges)
                {
                    throw new ControlException(409, $"the manifest has {tags.Count} tags: delete some of them first");
                }

                tags.ForEach(tag => change.Delete(tag));
                return (change, true);
            },
            nameTaken: null,
            cancellation
        );

    /// <summary>Removes a blob from a repository, unless a manifest uses it.</summary>
    /// <returns>False if the repository does not contain it.</returns>
    /// <exception cref="ControlException">405, as in the specification: a manifest uses the blob.</exception>
    public Task<bool> DeleteBlobAsync(string repository, string digest, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var change = new StoreTransaction();
                if (!Contains(view, repository, digest))
                {
                    return (change, false);
                }

                if (
                    view.RegistryManifests.Any(one =>
                        one.Repository == repository && (one.Digest == digest || one.References.Contains(digest))
                    )
                )
                {
                    throw new ControlException(405, $"a manifest of {repository} uses blob {digest}");
                }

                Unlink(change, view.RegistryBlobs.Find(digest)!, [repository]);
                return (change, true);
            },
            nameTaken: null,
            cancellation
        );

    /// <summary>Removes a blob from repositories. Deletes its record with the last one.</summary>
    internal static void Unlink(StoreTransaction change, RegistryBlob blob, IReadOnlyCollection<string> repositories)
    {
        var rest = blob.Repositories.RemoveAll(link => repositories.Contains(link.Repository));
        _ = rest.IsEmpty ? change.Delete(blob) : change.Update(blob with { Repositories = rest });
    }

    private static void SetTag(StoreView view, StoreTransaction change, RegistryManifest manifest, string tag, bool refreshes)
    {
        var id = RegistryTag.IdOf(manifest.Repository, tag);
        var before = view.RegistryTags.Find(id);
        var set = (
            before
            ?? new RegistryTag
            {
                Id = id,
                Repository = manifest.Repository,
                Name = tag,
            }
        ) with
        {
            Digest = manifest.Digest,
        };
        if (before is null)
        {
            change.Create(set);
        }
        else if (before.Digest != set.Digest)
        {
            change.Update(set);

            // An index may replace the tag of one of its own manifests, which a transaction can change only once.
            var replaced = view.RegistryManifests.Find(RegistryManifest.IdOf(manifest.Repository, before.Digest));
            if (replaced is not null && !manifest.References.Contains(replaced.Digest))
            {
                change.Update(replaced); // updates its time, from which the lifetime of an untagged manifest counts
            }
        }
        else if (refreshes)
        {
            change.Update(before);
        }
    }

    private static RepositoryLink Provided(string repository) => new() { Repository = repository, Proof = LinkProof.Provided };

    private static RepositoryLink Announced(string repository, long size) =>
        new()
        {
            Repository = repository,
            Proof = LinkProof.Announced,
            AnnouncedSize = size,
        };

    /// <summary>Adds a link, or replaces that of its repository. Its lifetime starts now.</summary>
    private RegistryBlob Linked(RegistryBlob blob, RepositoryLink link, bool isClaimed = true)
    {
        var others = blob.Repositories.RemoveAll(one => one.Repository == link.Repository);
        var all = others.Add(link with { LinkedAt = store.View.Now, IsClaimed = isClaimed });
        return blob with { Repositories = [.. all.OrderBy(one => one.Repository, StringComparer.Ordinal)] };
    }
}

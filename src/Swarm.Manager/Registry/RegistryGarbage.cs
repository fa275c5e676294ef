using Swarm.Manager.Inventory;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Registry;

/// <summary>
/// Removes content of the registry that is no longer needed: manifests that lost their tag long ago, and blobs that no
/// manifest uses. Runs on the leader. Each manager then deletes the files that it no longer has to store.
/// </summary>
public sealed class RegistryGarbage(IObjectStore store, TimeProvider time)
{
    /// <summary>How long an untagged manifest is kept after it was pushed or its tag moved, unless a service uses it.</summary>
    public static readonly TimeSpan UntaggedLifetime = TimeSpan.FromDays(30);

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    /// <summary>Changes per transaction. A concurrent push makes the whole transaction fail.</summary>
    private const int BatchSize = 50;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(Interval, time, cancellation);
            await CollectAsync(store.View, cancellation);
        }
    }

    /// <param name="view">The state to decide on. A deletion fails if its object has changed since.</param>
    internal async Task CollectAsync(StoreView view, CancellationToken cancellation)
    {
        var now = view.Now;
        var inUse = new DataInventory(view).NeededManifests();
        var unneeded = UnneededManifests(view, view.RegistryTags, inUse)
            .Where(one => !RegistryMirror.Contains(one.Repository) && now - one.Meta.UpdatedAt > LifetimeIn(one.Repository))
            .Concat(MirrorEviction.Choose(view, inUse, now))
            .Concat<IStoreObject>(ExcessTags(view, inUse, now))
            .Concat(OutdatedHolds(view))
            .Select<IStoreObject, Action<StoreTransaction>>(one => change => change.Delete(one));
        foreach (var batch in unneeded.Concat(UnusedBlobs(view, now)).Chunk(BatchSize))
        {
            var change = new StoreTransaction();
            foreach (var add in batch)
            {
                add(change);
            }

            // Later batches may rely on this one, so the next round decides again.
            if (!(await store.CommitAsync(change, cancellation)).IsCommitted)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Returns the oldest tags of each repository beyond the configured number, except those that services use. A signature stays as
    /// long as its image, and backups have their own retention.
    /// </summary>
    internal static IEnumerable<RegistryTag> ExcessTags(StoreView view, HashSet<string> inUse, DateTimeOffset now)
    {
        if (view.Cluster?.Registry is not { KeptTags: > 0 and var kept })
        {
            return [];
        }

        var own = view
            .RegistryTags.Where(tag =>
                tag.Repository is not (OwnRepositories.Tags or OwnRepositories.Holds) && !RegistryMirror.Contains(tag.Repository)
            )
            .ToList();
        var images = own.Where(tag => SubjectOf(tag) is null && !IsBackup(view, tag))
            .ToLookup(tag => tag.Repository, StringComparer.Ordinal);

        // A repository without images may hold the signatures of another.
        var orphans = own.Where(tag =>
            SubjectOf(tag) is { } subject
            && images.Contains(tag.Repository)
            && now - tag.Meta.UpdatedAt > UntaggedLifetime
            && view.RegistryManifests.Find(RegistryManifest.IdOf(tag.Repository, subject)) is null
        );
        return images
            .SelectMany(tags => tags.OrderByDescending(tag => tag.Meta.UpdatedAt).Skip(kept))
            .Where(tag => !inUse.Contains(tag.Digest))
            .Concat(orphans);
    }

    /// <summary>Returns the digest that a tag describes: `sha256-HEX.sig` and others of cosign, or `sha256-HEX` for referrers.</summary>
    private static string? SubjectOf(RegistryTag tag) =>
        tag.Name.Split('.')[0].Split('-') is ["sha256", { Length: 64 } hex] && hex.All(char.IsAsciiHexDigitLower) ? "sha256:" + hex : null;

    private static bool IsBackup(StoreView view, RegistryTag tag) =>
        view.RegistryManifests.Find(RegistryManifest.IdOf(tag.Repository, tag.Digest))?.ArtifactType == RegistryManifest.BackupType;

    /// <summary>A record outlasts its hold, because a deployment that comes late still needs the platform.</summary>
    private static IEnumerable<RegistryTag> OutdatedHolds(StoreView view) =>
        HoldRecords.All(view).Where(hold => view.Now - hold.Meta.UpdatedAt > RegistryCatalog.UnusedLifetime);

    private static TimeSpan LifetimeIn(string repository) =>
        OwnRepositories.Contains(repository) ? RegistryCatalog.UnusedLifetime : UntaggedLifetime;

    /// <summary>Returns the manifests that none of these tags, no index, no service and no subject needs.</summary>
    internal static IEnumerable<RegistryManifest> UnneededManifests(StoreView view, IEnumerable<RegistryTag> tags, HashSet<string> inUse)
    {
        var tagged = tags.Select(tag => RegistryManifest.IdOf(tag.Repository, tag.Digest));
        var children = view.RegistryManifests.SelectMany(one =>
            one.References.Select(digest => RegistryManifest.IdOf(one.Repository, digest))
        );
        var needed = tagged.Concat(children).ToHashSet(StringComparer.Ordinal);
        return view.RegistryManifests.Where(one =>
            !needed.Contains(one.Id)
            && !inUse.Contains(one.Digest)
            && (one.Subject.Length == 0 || view.RegistryManifests.Find(RegistryManifest.IdOf(one.Repository, one.Subject)) is null)
        );
    }

    private static IEnumerable<Action<StoreTransaction>> UnusedBlobs(StoreView view, DateTimeOffset now)
    {
        var used = view
            .RegistryManifests.SelectMany(one =>
                one.References.Append(one.Digest).Select(digest => RegistryManifest.IdOf(one.Repository, digest))
            )
            .ToHashSet(StringComparer.Ordinal);
        var ofStacks = new DataInventory(view).ArchiveDigests.ToHashSet();
        foreach (var blob in view.RegistryBlobs.Where(blob => !ofStacks.Contains(blob.Id)))
        {
            var unused = blob
                .Repositories.Where(link =>
                    now - link.LinkedAt > RegistryCatalog.UnusedLifetime && !used.Contains(RegistryManifest.IdOf(link.Repository, blob.Id))
                )
                .Select(link => link.Repository)
                .ToList();
            if (unused.Count > 0)
            {
                yield return change => RegistryCatalog.Unlink(change, blob, unused);
            }
        }
    }
}

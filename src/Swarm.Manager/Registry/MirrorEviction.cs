using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Registry;

/// <summary>Chooses the mirrored images to delete: those that were not pulled for long, or that exceed the size of the cache.</summary>
internal static class MirrorEviction
{
    /// <summary>How long a mirrored image is kept after its last pull.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);

    /// <summary>Returns the tags and manifests to delete. A tag precedes its manifest.</summary>
    /// <param name="inUse">Digests of the images that services use. These are kept.</param>
    internal static IEnumerable<IStoreObject> Choose(StoreView view, IReadOnlySet<string> inUse, DateTimeOffset now)
    {
        var manifests = view.RegistryManifests.Where(one => RegistryMirror.Contains(one.Repository)).ToList();
        var tags = view.RegistryTags.ToLookup(tag => RegistryManifest.IdOf(tag.Repository, tag.Digest), StringComparer.Ordinal);
        var limit = view.Cluster?.Registry is { MirrorSize: > 0 and var bytes } ? bytes : long.MaxValue;
        var kept = new HashSet<string>(StringComparer.Ordinal);
        var counted = new HashSet<string>(StringComparer.Ordinal);
        var size = 0L;

        // A pull renews the time of the manifest that it names.
        foreach (var image in manifests.OrderByDescending(one => (inUse.Contains(one.Digest), one.Meta.UpdatedAt)))
        {
            var parts = WithChildren(view, image).ToList();
            size += parts
                .SelectMany(part => part.References.Append(part.Digest))
                .Where(counted.Add)
                .Sum(digest => view.RegistryBlobs.Find(digest) is { Holders.IsEmpty: false } stored ? stored.Size : 0);
            if (!inUse.Contains(image.Digest) && (size > limit || now - image.Meta.UpdatedAt > Lifetime))
            {
                break;
            }

            kept.UnionWith(parts.Select(part => part.Id));
        }

        return manifests.Where(one => !kept.Contains(one.Id)).SelectMany(one => tags[one.Id].Append<IStoreObject>(one));
    }

    private static IEnumerable<RegistryManifest> WithChildren(StoreView view, RegistryManifest manifest) =>
        RegistryCatalog.ChildrenOf(view, manifest).Prepend(manifest);
}

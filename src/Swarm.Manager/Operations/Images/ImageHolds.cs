using Swarm.Manager.Control.Requests;
using Swarm.Manager.Inventory;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Images;

/// <summary>
/// Holds the result of a build until a deployment names it. The image goes into the managers' own copy, which no prune touches and each
/// manager can read. A hold is never released, because several clients may share it: it expires.
/// </summary>
/// <param name="keep">Stores an image with a digest on the managers. Returns a warning if a copy is missing.</param>
public sealed class ImageHolds(IObjectStore store, IOwnImages own, Func<string, CancellationToken, Task<string?>> keep)
{
    /// <summary>Returns the tag with the digest of the build, whatever the tag means by now, and a warning if a copy is missing.</summary>
    /// <param name="id">What the build has reported.</param>
    /// <exception cref="ControlException">409: the image is gone, or cannot be stored.</exception>
    public async Task<(string Image, string? Warning)> HoldAsync(string tag, string id, CancellationToken cancellation)
    {
        var built = own.TryPin(id) ?? throw new ControlException(409, $"the image {tag} was removed right after its build: try again");
        using var pin = built.Pin;
        var image = $"{ImageTags.NameOf(tag)}@{built.Digest}";
        await store.ReadAsync(cancellation);
        var warning = await keep(image, cancellation);
        if (!await TryRenewAsync(store, built.Digest, built.Platform, cancellation))
        {
            throw new ControlException(409, warning ?? $"the managers' copy of {tag} was removed meanwhile: try again");
        }

        return (image, warning);
    }

    /// <summary>Finds the managers' copy of an image, in whichever repository.</summary>
    internal static RegistryManifest? ManifestOf(StoreView view, string digest) =>
        (view.RegistryBlobs.Find(digest)?.Repositories ?? [])
            .Select(link => RegistryCatalog.FindManifest(view, link.Repository, digest))
            .FirstOrDefault(manifest => manifest is not null);

    /// <summary>Begins the lifetime of a hold. Returns false if the managers do not store the image.</summary>
    internal static Task<bool> TryRenewAsync(IObjectStore store, string digest, Platform? platform, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                if (ManifestOf(view, digest) is not { } manifest)
                {
                    return (new StoreTransaction(), false);
                }

                // Writing the manifest conflicts with a removal that was decided before the hold.
                var change = new StoreTransaction().Update(manifest);
                var first = new RegistryTag
                {
                    Id = RegistryTag.IdOf(OwnRepositories.Holds, digest),
                    Repository = OwnRepositories.Holds,
                    Name = digest,
                    Digest = digest,
                    Platform = platform,
                };
                return (HoldRecords.Find(view, digest) is { } known ? change.Update(known) : change.Create(first), true);
            },
            nameTaken: null,
            cancellation
        );
}

using Microsoft.AspNetCore.Http;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Registry;
using Swarm.RegistryServer.Access;
using Swarm.RegistryServer.Http;
using Swarm.Store;

namespace Swarm.RegistryServer.Endpoints;

/// <summary>The lists of a registry: tags, referrers and repositories.</summary>
internal sealed class ListEndpoints(IObjectStore store, AccessGate gate)
{
    /// <summary>GET /v2/NAME/tags/list.</summary>
    internal async Task TagsAsync(HttpContext context, RegistryPath path)
    {
        gate.Authorize(context, path.Repository, RegistryAccess.Pull);
        var view = await store.ReadAsync(context.RequestAborted);
        if (!RegistryCatalog.Exists(view, path.Repository))
        {
            throw RegistryError.NameUnknown(path.Repository);
        }

        var tags = view.RegistryTags.Where(tag => tag.Repository == path.Repository).Select(tag => tag.Name);
        await context.WriteAsync(new TagList(path.Repository, context.TakePage(tags)), RegistryJson.Default.TagList);
    }

    /// <summary>GET /v2/NAME/referrers/DIGEST: manifests such as signatures whose subject is the given one.</summary>
    internal async Task ReferrersAsync(HttpContext context, RegistryPath path)
    {
        gate.Authorize(context, path.Repository, RegistryAccess.Pull);
        if (!Digest.TryParse(path.Reference, out _))
        {
            throw RegistryError.DigestInvalid($"invalid digest \"{path.Reference}\"");
        }

        var type = context.Request.Query["artifactType"].ToString();
        if (type.Length > 0)
        {
            context.Response.Headers["OCI-Filters-Applied"] = "artifactType";
        }

        var view = await store.ReadAsync(context.RequestAborted);
        var referrers = view
            .RegistryManifests.Where(manifest =>
                manifest.Repository == path.Repository
                && manifest.Subject == path.Reference
                && (type.Length == 0 || manifest.ArtifactType == type)
            )
            .Select(manifest => new Referrer(
                manifest.MediaType,
                manifest.Digest,
                manifest.Size,
                manifest.ArtifactType.Length > 0 ? manifest.ArtifactType : null,
                manifest.Annotations.Count > 0 ? manifest.Annotations : null
            ));
        await context.WriteAsync(
            new ReferrerIndex(2, MediaTypes.OciIndex, [.. referrers]),
            RegistryJson.Default.ReferrerIndex,
            mediaType: MediaTypes.OciIndex
        );
    }

    /// <summary>GET /v2/_catalog.</summary>
    internal async Task CatalogAsync(HttpContext context)
    {
        var mayPull = gate.AuthorizeCatalog(context);
        var view = await store.ReadAsync(context.RequestAborted);
        await context.WriteAsync(
            new RepositoryList(context.TakePage(Repositories(view).Where(mayPull))),
            RegistryJson.Default.RepositoryList
        );
    }

    internal static IEnumerable<string> Repositories(StoreView view) =>
        view.RegistryManifests.Select(manifest => manifest.Repository).Except([Model.OwnRepositories.Images]).Order(StringComparer.Ordinal);
}

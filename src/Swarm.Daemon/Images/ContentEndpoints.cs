using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Inventory;
using Swarm.Manager.Registry;
using Swarm.Registry;
using Swarm.RegistryServer.Content;
using Swarm.RegistryServer.Http;

namespace Swarm.Daemon.Images;

/// <summary>The routes below /swarm/content, through which backups read and restore sent files and images.</summary>
internal sealed class ContentEndpoints(ManagerAccess access, RegistryStorage storage, TimeProvider time)
{
    internal void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/swarm/content", ListAsync);
        routes.MapPost("/swarm/content/{digest}/export", context => RespondAsync(context, ExportAsync));
        routes.MapPost("/swarm/content/{digest}/import", context => RespondAsync(context, ImportAsync));
        routes.MapPost("/swarm/content/{digest}/manifest", context => RespondAsync(context, AddManifestAsync));
    }

    private static async Task RespondAsync(HttpContext context, Func<HttpContext, Digest, Task> respond)
    {
        if (!Digest.TryParse(context.RouteString("digest"), out var digest))
        {
            throw EngineException.BadRequest("invalid digest: expected sha256:HEX");
        }

        try
        {
            await respond(context, digest);
        }
        catch (RegistryError e)
        {
            throw new EngineException(e.Status, e.Message, e);
        }
    }

    private static string RepositoryOf(HttpContext context)
    {
        var name = context.QueryString("repository");
        if (!Model.OwnRepositories.Contains(name) && !RepositoryName.IsValid(name))
        {
            throw EngineException.BadRequest($"invalid repository \"{name}\"");
        }

        return name;
    }

    /// <summary>Backups that the registry stores are left out, or each would contain all earlier ones.</summary>
    private async Task ListAsync(HttpContext context)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        var data = new DataInventory(view);
        var manifests = data.OwnManifests.Where(manifest => manifest.ArtifactType != Model.RegistryManifest.BackupType).ToList();
        var tags = view.RegistryTags.OrderBy(tag => tag.Meta.UpdatedAt).ToLookup(tag => (tag.Repository, tag.Digest));
        var blobs =
            from link in manifests
                .SelectMany(manifest => DataInventory.DigestsOf([manifest]), (manifest, digest) => (manifest.Repository, Digest: digest))
                .Union(data.ArchiveDigests.Select(digest => (Repository: Model.OwnRepositories.Files, Digest: digest)))
            group link.Repository by link.Digest into repositories
            let holders = view.RegistryBlobs.Find(repositories.Key)?.Holders ?? []
            select new ContentBlob(repositories.Key, repositories.First(), holders.All(id => view.Nodes.Find(id) is null));

        // A limit of tags keeps the newest, so a restore must set them in this order.
        var ordered =
            from manifest in manifests

            let own = tags[(manifest.Repository, manifest.Digest)]
            orderby own.LastOrDefault()?.Meta.UpdatedAt
            select new ContentManifest(
                manifest.Repository,
                manifest.Digest,
                manifest.MediaType,
                [.. own.Select(tag => tag.Name)],
                [.. DataInventory.DigestsOf([manifest])]
            );
        await context.WriteJsonAsync(new ContentList([.. blobs], [.. ordered]), InventoryJson.Default.ContentList);
    }

    private Task ExportAsync(HttpContext context, Digest digest) =>
        new ContentReader(access.Store, storage).SendAsync(context, BlobOf(digest));

    private async Task ImportAsync(HttpContext context, Digest digest)
    {
        var (repository, cancellation) = (RepositoryOf(context), context.RequestAborted);
        var writer = new BlobWriter(access.Store, access.NodeId, access.RegistryCatalog, storage, time);
        using var upload = new Upload("", repository, "", storage.Blobs.Begin(long.MaxValue), storage.Reserve(), time);
        await upload.AppendAsync(context.Request.Body, from: null, makeRoom: _ => Task.CompletedTask, cancellation);
        await writer.CommitAsync(upload, digest, cancellation);
        await context.SendEmptyAsync();
    }

    /// <summary>Declares an imported blob a manifest. The blobs that it names may have been imported into any repository.</summary>
    private async Task AddManifestAsync(HttpContext context, Digest digest)
    {
        var (repository, catalog, cancellation) = (RepositoryOf(context), access.RegistryCatalog, context.RequestAborted);
        if (BlobOf(digest).Size > Manifest.MaxSize)
        {
            throw EngineException.BadRequest($"blob {digest} is too large for a manifest");
        }

        var content = await new ContentReader(access.Store, storage).ReadManifestAsync(BlobOf(digest), cancellation);
        var manifest = ManifestReader.Read(repository, content, context.QueryString("mediaType")).Record;
        foreach (
            var part in DataInventory.DigestsOf([manifest]).Where(part => !RegistryCatalog.Contains(access.Store.View, repository, part))
        )
        {
            await catalog.TryLinkAsync(repository, part, cancellation);
        }

        // A restore that is repeated must not undo a later push.
        var tag = context.QueryString("tag");
        var isNew = tag.Length > 0 && RegistryCatalog.FindManifest(access.Store.View, repository, tag) is null;
        if (await catalog.PutManifestAsync(manifest, isNew ? tag : null, cancellation) is { } missing)
        {
            throw EngineException.Conflict($"manifest {digest} needs blob {missing}, which was not imported");
        }

        await context.SendEmptyAsync();
    }

    private Model.RegistryBlob BlobOf(Digest digest) =>
        access.Store.View.RegistryBlobs.Find($"{digest}") ?? throw EngineException.NotFound($"the managers have no blob {digest}");
}

using System.Net;
using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>The inventory of data, and the content that managers store. These calls need a manager.</summary>
public sealed partial class EngineClient
{
    /// <param name="node">Empty for all nodes.</param>
    /// <param name="isLocal">Whether the manager responds from its own state, which needs no leader.</param>
    public Task<DataList> DataAsync(string node, bool isLocal, CancellationToken cancellation) =>
        GetAsync("/swarm/data" + new QueryString().Add("node", node).Add("local", isLocal), InventoryJson.Default.DataList, cancellation);

    /// <summary>Returns <c>null</c> if the engine has no inventory, or an authorization plugin does not know its route.</summary>
    public async Task<DataList?> TryDataAsync(CancellationToken cancellation)
    {
        try
        {
            return await DataAsync(node: "", isLocal: false, cancellation);
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            return null;
        }
    }

    public Task RecordBackupAsync(SavedData saved, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/data/saved", Json(saved, InventoryJson.Default.SavedData), cancellation);

    /// <summary>Ends the wait for a bind mount or a local volume after a restore. Returns false if no task waits for it.</summary>
    /// <param name="node">The node that has the data, or empty to give it up.</param>
    public async Task<bool> TryReleaseDataAsync(string name, string node, CancellationToken cancellation)
    {
        try
        {
            await PerformAsync(
                HttpMethod.Post,
                "/swarm/data/release" + new QueryString().Add("name", name).Add("node", node),
                null,
                cancellation
            );
            return true;
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden && !name.StartsWith('/'))
        {
            return false;
        }
    }

    /// <summary>Fills a volume or a path of a node. Returns false, and changes nothing, if it has files.</summary>
    /// <param name="archive"><c>null</c> to only ask.</param>
    public async Task<bool> TryImportDataAsync(QueryString target, Stream? archive, CancellationToken cancellation)
    {
        try
        {
            var body = archive is null ? null : new StreamContent(archive);
            await PerformAsync(HttpMethod.Post, $"/swarm/data/import{target.Add("dryRun", archive is null)}", body, cancellation);
            return true;
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.PreconditionFailed)
        {
            return false;
        }
    }

    /// <summary>Tells the tasks that wait for NAME@HOST, if any do, which node has got its backup.</summary>
    public Task RecordRestoreAsync(string reference, string node, CancellationToken cancellation)
    {
        var query = new QueryString().Add("name", reference).Add("node", node).Add("restored", true);
        return PerformAsync(HttpMethod.Post, $"/swarm/data/release{query}", null, cancellation);
    }

    public Task<ContentList> ContentAsync(CancellationToken cancellation) =>
        GetAsync("/swarm/content", InventoryJson.Default.ContentList, cancellation);

    public Task<HttpResponseMessage> ExportContentAsync(string digest, CancellationToken cancellation) =>
        RequestAsync(HttpMethod.Post, $"/swarm/content/{ApiPath.Segment(digest)}/export", cancellation);

    public Task ImportContentAsync(ContentBlob blob, Stream content, CancellationToken cancellation) =>
        PerformAsync(
            HttpMethod.Post,
            $"/swarm/content/{ApiPath.Segment(blob.Digest)}/import{new QueryString().Add("repository", blob.Repository)}",
            new StreamContent(content),
            cancellation
        );

    public Task ImportManifestAsync(ContentManifest manifest, string? tag, CancellationToken cancellation)
    {
        var query = new QueryString().Add("repository", manifest.Repository).Add("mediaType", manifest.MediaType).Add("tag", tag);
        return PerformAsync(HttpMethod.Post, $"/swarm/content/{ApiPath.Segment(manifest.Digest)}/manifest{query}", null, cancellation);
    }
}

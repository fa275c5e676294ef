using System.Net;
using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>The inventory of data, and the content that managers store. These calls need a manager.</summary>
public sealed partial class EngineClient
{
    /// <param name="node">Empty for all nodes.</param>
    /// <param name="isLocal">Whether the manager responds from its own state, which needs no leader.</param>
    internal Task<DataList> DataAsync(string node, bool isLocal, CancellationToken cancellation) =>
        GetAsync("/swarm/data" + new QueryString().Add("node", node).Add("local", isLocal), InventoryJson.Default.DataList, cancellation);

    /// <summary>Returns <c>null</c> if the engine has no inventory, or an authorization plugin does not know its route.</summary>
    internal async Task<DataList?> TryDataAsync(CancellationToken cancellation)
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

    internal Task RecordBackupAsync(SavedData saved, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/data/saved", Json(saved, InventoryJson.Default.SavedData), cancellation);

    /// <summary>Ends the wait for a bind mount or a local volume after a restore. Returns false if no task waits for it.</summary>
    /// <param name="node">The node that has the data, or empty to give it up.</param>
    internal async Task<bool> TryReleaseDataAsync(string name, string node, CancellationToken cancellation)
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

    internal Task<ContentList> ContentAsync(CancellationToken cancellation) =>
        GetAsync("/swarm/content", InventoryJson.Default.ContentList, cancellation);

    internal Task<HttpResponseMessage> ExportContentAsync(string digest, CancellationToken cancellation) =>
        RequestAsync(HttpMethod.Post, $"/swarm/content/{ApiPath.Segment(digest)}/export", cancellation);

    internal Task ImportContentAsync(ContentBlob blob, Stream content, CancellationToken cancellation) =>
        PerformAsync(
            HttpMethod.Post,
            $"/swarm/content/{ApiPath.Segment(blob.Digest)}/import{new QueryString().Add("repository", blob.Repository)}",
            new StreamContent(content),
            cancellation
        );

    internal Task ImportManifestAsync(ContentManifest manifest, string? tag, CancellationToken cancellation)
    {
        var query = new QueryString().Add("repository", manifest.Repository).Add("mediaType", manifest.MediaType).Add("tag", tag);
        return PerformAsync(HttpMethod.Post, $"/swarm/content/{ApiPath.Segment(manifest.Digest)}/manifest{query}", null, cancellation);
    }
}

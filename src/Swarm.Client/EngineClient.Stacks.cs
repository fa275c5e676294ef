using System.Net;
using System.Text.Json.Serialization.Metadata;
using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>Prepares the deployment of a stack.</summary>
public sealed partial class EngineClient
{
    /// <summary>Returns <c>null</c> if the engine cannot say.</summary>
    public Task<StackPaths?> StackPathsAsync(StackPathsRequest request, CancellationToken cancellation) =>
        TryPostAsync("/swarm/stack/paths", Json(request, StackJson.Default.StackPathsRequest), StackJson.Default.StackPaths, cancellation);

    /// <summary>Returns <c>null</c> if the engine cannot say.</summary>
    public Task<StackRecords?> StackRecordsAsync(StackRecordsRequest request, CancellationToken cancellation) =>
        TryPostAsync(
            "/swarm/stack/records",
            Json(request, StackJson.Default.StackRecordsRequest),
            StackJson.Default.StackRecords,
            cancellation
        );

    /// <summary>Returns <c>null</c> if the engine cannot say.</summary>
    public Task<StackCheck?> CheckStackAsync(StackSteps steps, CancellationToken cancellation) =>
        TryPostAsync("/swarm/stack/check", Json(steps, StackJson.Default.StackSteps), StackJson.Default.StackCheck, cancellation);

    /// <summary>Stores a large archive on the managers. Returns the data and the labels of the secret that unlocks it.</summary>
    public Task<SecretSpec> SendStackFilesAsync(byte[] archive, CancellationToken cancellation) =>
        CallAsync(HttpMethod.Post, "/swarm/stack/files", new ByteArrayContent(archive), SwarmJson.Default.SecretSpec, cancellation);

    /// <summary>Sends the data of a project's path to its volume, and returns when tasks would get it.</summary>
    public Task FillVolumeAsync(string volume, string node, QueryString options, HttpContent tree, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, VolumeAction(volume, "fill", node, options), tree, cancellation);

    /// <summary>Removes a volume from its nodes. Returns <c>null</c> if none is known, or if the engine cannot say.</summary>
    public async Task<VolumeRemoved?> RemoveClusterVolumeAsync(string volume, QueryString options, CancellationToken cancellation)
    {
        try
        {
            var path = $"/swarm/volumes/{ApiPath.Segment(volume)}{options}";
            return await CallAsync(HttpMethod.Delete, path, null, StackJson.Default.VolumeRemoved, cancellation);
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed)
        {
            return null;
        }
    }

    private async Task<T?> TryPostAsync<T>(string path, HttpContent body, JsonTypeInfo<T> answer, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await CallAsync(HttpMethod.Post, path, body, answer, cancellation);
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            // Other engines lack the route, and an authorization plugin may not know it.
            return null;
        }
    }
}

using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Swarm.Api.Images;

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    public Task<IReadOnlyList<ImageSummary>> ImagesAsync(CancellationToken cancellation) => ImagesAsync(all: false, cancellation);

    /// <param name="all">Whether to include the images of intermediate build steps.</param>
    public async Task<IReadOnlyList<ImageSummary>> ImagesAsync(
        bool all,
        CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    ) => await GetAsync<List<ImageSummary>>("/images/json" + new QueryString().Add("all", all).Filters(filters), cancellation);

    /// <param name="platform">Selects one platform of the image, or <c>null</c>.</param>
    public async Task<IReadOnlyList<HistoryItem>> ImageHistoryAsync(
        string image,
        DistributionPlatform? platform,
        CancellationToken cancellation
    ) => await GetAsync<List<HistoryItem>>($"{ImagePath(image)}/history{new QueryString().Add("platform", platform)}", cancellation);

    public Task TagImageAsync(string image, string repository, string tag, CancellationToken cancellation) =>
        PostAsync($"{ImagePath(image)}/tag{new QueryString().Add("repo", repository).Add("tag", tag)}", cancellation);

    /// <param name="keepsParents">Whether untagged parents stay.</param>
    public async Task<IReadOnlyList<ImageDeleteItem>> RemoveImageAsync(
        string image,
        bool force,
        bool keepsParents,
        CancellationToken cancellation
    )
    {
        var path = ImagePath(image) + new QueryString().Add("force", force).Add("noprune", keepsParents);
        return await CallAsync(HttpMethod.Delete, path, null, ClientJson.Of<List<ImageDeleteItem>>(), cancellation);
    }

    public Task<ImagePruneResponse> PruneImagesAsync(CancellationToken cancellation, params KeyValuePair<string, string>[] filters) =>
        PostAsync<ImagePruneResponse>("/images/prune" + new QueryString().Filters(filters), null, cancellation);

    /// <param name="all">Whether to remove also the steps that images need.</param>
    /// <param name="keptBytes">Size of the cache that may stay.</param>
    public Task<BuildPruneResponse> PruneBuildCacheAsync(
        bool all,
        long? keptBytes,
        CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    ) =>
        PostAsync<BuildPruneResponse>(
            "/build/prune" + new QueryString().Add("all", all).Add("keep-storage", keptBytes).Filters(filters),
            null,
            cancellation
        );

    /// <param name="registryAuth">An X-Registry-Auth value, or <c>null</c> for anonymous access.</param>
    public async Task<IReadOnlyList<SearchItem>> SearchImagesAsync(
        string term,
        long? limit,
        string? registryAuth,
        CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    )
    {
        var path = "/images/search" + new QueryString().Add("term", term).Add("limit", limit).Filters(filters);
        return await CallAsync(HttpMethod.Get, path, null, ClientJson.Of<List<SearchItem>>(), cancellation, registryAuth);
    }

    /// <summary>Has the engine check credentials with their registry.</summary>
    public Task<AuthResponse> LogInAsync(AuthRequest credentials, CancellationToken cancellation) =>
        PostAsync<AuthResponse>("/auth", Json(credentials), cancellation);

    /// <summary>Starts a pull, push, load, import or build, and streams its progress. A failure is one of the lines.</summary>
    /// <param name="path">The path without the API version, such as /images/create?fromImage=busybox.</param>
    public async IAsyncEnumerable<ProgressLine> FollowProgressAsync(
        string path,
        [EnumeratorCancellation] CancellationToken cancellation,
        HttpContent? body = null,
        string? registryAuth = null
    )
    {
        using var response = await SendAsync(HttpMethod.Post, path, body, cancellation, registryAuth);
        await foreach (var line in LinesAsync(response, cancellation))
        {
            yield return JsonSerializer.Deserialize(line, ClientJson.Of<ProgressLine>())!;
        }
    }

    /// <summary>
    /// Loads images from an archive in the format of <c>docker save</c>. Returns the engine's progress messages, one JSON object each.
    /// </summary>
    public async Task<IReadOnlyList<string>> LoadImagesAsync(Stream archive, CancellationToken cancellation)
    {
        var body = new StreamContent(archive);
        body.Headers.ContentType = new MediaTypeHeaderValue("application/x-tar");
        return await ProgressAsync("/images/load?quiet=1", body, cancellation);
    }

    /// <summary>Pulls an image from its registry. Returns the engine's progress messages, one JSON object each.</summary>
    public Task<IReadOnlyList<string>> PullImageAsync(string reference, CancellationToken cancellation) =>
        ProgressAsync("/images/create" + new QueryString().Add("fromImage", reference), null, cancellation);

    /// <summary>
    /// Reads a progress stream. The engine sends the status 200 before it does the work, so a later failure is one of the messages.
    /// </summary>
    private async Task<IReadOnlyList<string>> ProgressAsync(string path, HttpContent? body, CancellationToken cancellation)
    {
        using var response = await SendAsync(HttpMethod.Post, path, body, cancellation);
        var lines = new List<string>();
        await foreach (var line in LinesAsync(response, cancellation))
        {
            using var json = JsonDocument.Parse(line);
            if (json.RootElement.TryGetProperty("error", out var error))
            {
                throw new EngineClientException(response.StatusCode, error.GetString() ?? line);
            }

            lines.Add(line);
        }

        return lines;
    }

    private static string ImagePath(string image) => "/images/" + ApiPath.Segments(image);
}

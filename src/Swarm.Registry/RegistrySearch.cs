using System.Text.Json;
using System.Text.Json.Serialization;

namespace Swarm.Registry;

/// <summary>A repository that a search found.</summary>
public sealed record SearchResult
{
    [JsonPropertyName("star_count")]
    public int Stars { get; set; }

    [JsonPropertyName("is_official")]
    public bool IsOfficial { get; set; }

    [JsonPropertyName("name")]
    public string Name { get; set; } = "";

    [JsonPropertyName("description")]
    public string? Description { get; set; }
}

/// <summary>Searches a registry by GET /v1/search, which is all that remains of Docker's first registry protocol.</summary>
public static class RegistrySearch
{
    private const string DockerHubIndex = "index.docker.io";
    private const int MaxResponse = 4 << 20;

    /// <param name="host">The host as in image references: docker.io, or host[:port].</param>
    /// <exception cref="RegistryException">The registry cannot be reached, refuses the credentials, or has no search.</exception>
    public static async Task<IReadOnlyList<SearchResult>> SearchAsync(
        this RegistryClient client,
        string host,
        string term,
        int limit,
        RegistryCredentials? credentials,
        CancellationToken cancellation
    )
    {
        // The ping finds out whether an insecure registry uses TLS.
        var (root, ping) = await client.PingAsync(client.Root(host == RegistryClient.DockerHub ? DockerHubIndex : host), cancellation);
        ping.Dispose();
        var address = new Uri(root, $"/v1/search?q={Uri.EscapeDataString(term)}&n={limit}");
        using var request = new HttpRequestMessage(HttpMethod.Get, address);
        request.Headers.Authorization = credentials is { HasPassword: true } ? Authorization.Basic(credentials) : null;
        using var response = await client.SendAsync(request, root.Authority, cancellation);
        if (!response.IsSuccessStatusCode)
        {
            var status = (int)response.StatusCode;
            throw new RegistryException(
                status is 401 or 403 ? RegistryFault.Unauthorized : RegistryFault.Server,
                $"Get \"{address}\": " + (status == 404 ? "this registry does not support searching" : $"unexpected status code {status}")
            );
        }

        try
        {
            var content = await client.ReadAsync(response, MaxResponse, cancellation);
            return [.. (JsonSerializer.Deserialize(content, RegistryJson.Default.SearchResponse)?.Results ?? []).OfType<SearchResult>()];
        }
        catch (JsonException e)
        {
            throw new RegistryException(RegistryFault.Invalid, $"Get \"{address}\": invalid search results: {e.Message}", e);
        }
    }
}

internal sealed record SearchResponse([property: JsonPropertyName("results")] List<SearchResult?>? Results);

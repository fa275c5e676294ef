using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Swarm.RegistryServer.Tests;

/// <summary>Requests of the OCI distribution specification.</summary>
internal static class Requests
{
    internal const string ManifestType = "application/vnd.oci.image.manifest.v1+json";

    internal static string DigestOf(byte[] content) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(content));

    internal static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Uploads a blob with POST and PUT, and returns its digest.</summary>
    internal static async Task<string> PushBlobAsync(this HttpClient client, string repository, byte[] content)
    {
        using var started = await client.PostAsync($"/v2/{repository}/blobs/uploads/", null);
        Assert.Equal(HttpStatusCode.Accepted, started.StatusCode);
        var digest = DigestOf(content);
        using var ended = await client.PutAsync($"{started.Headers.Location}?digest={digest}", new ByteArrayContent(content));
        Assert.Equal(HttpStatusCode.Created, ended.StatusCode);
        return digest;
    }

    /// <summary>Pushes an image with one layer, and returns the digest of its manifest.</summary>
    /// <param name="fields">More fields of the manifest, as JSON.</param>
    internal static async Task<string> PushImageAsync(
        this HttpClient client,
        string repository,
        string reference,
        string content = "layer",
        string fields = ""
    )
    {
        var config = await client.PushBlobAsync(repository, Bytes("{}"));
        var layer = await client.PushBlobAsync(repository, Bytes(content));
        var manifest = Bytes(
            $$"""
            {"schemaVersion":2,"mediaType":"{{ManifestType}}",
            "config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":"{{config}}","size":2},
            "layers":[{"mediaType":"application/vnd.oci.image.layer.v1.tar","digest":"{{layer}}","size":{{content.Length}}}]{{fields}}}
            """
        );
        using var response = await client.PutManifestAsync(repository, reference.Length > 0 ? reference : DigestOf(manifest), manifest);
        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        return DigestOf(manifest);
    }

    internal static Task<HttpResponseMessage> PutManifestAsync(
        this HttpClient client,
        string repository,
        string reference,
        byte[] manifest,
        string type = ManifestType
    )
    {
        var content = new ByteArrayContent(manifest);
        content.Headers.ContentType = new MediaTypeHeaderValue(type);
        return client.PutAsync($"/v2/{repository}/manifests/{reference}", content);
    }

    internal static async Task LogInAsync(this HttpClient client, string user, string password, string scope)
    {
        client.DefaultRequestHeaders.Authorization = user.Length > 0 ? Basic(user, password) : null;
        var token = (await client.JsonAsync($"/token?service=swarm-registry&scope={scope}")).GetProperty("token").GetString();
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
    }

    internal static AuthenticationHeaderValue Basic(string user, string password) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    /// <summary>Sends a chunk of an upload.</summary>
    /// <param name="range">The Content-Range header, or <c>null</c> for none.</param>
    internal static Task<HttpResponseMessage> PatchAsync(this HttpClient client, Uri? upload, byte[] chunk, string? range)
    {
        var content = new ByteArrayContent(chunk);
        if (range is not null)
        {
            content.Headers.TryAddWithoutValidation("Content-Range", range);
        }

        return client.PatchAsync(upload, content);
    }

    internal static async Task<JsonElement> JsonAsync(this HttpClient client, string path) =>
        JsonElement.Parse(await client.GetByteArrayAsync(path));

    internal static async Task<string> ErrorCodeAsync(this HttpResponseMessage response) =>
        JsonElement.Parse(await response.Content.ReadAsByteArrayAsync()).GetProperty("errors")[0].GetProperty("code").GetString()!;
}

using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using System.Text;

namespace Swarm.Registry.Tests;

/// <summary>Redirects, and responses of /v2/ that other clients accept.</summary>
public sealed class RedirectTests : IDisposable
{
    private static readonly byte[] Content = "a layer"u8.ToArray();
    private static readonly Descriptor Blob = new() { Digest = Digest.Of(Content).ToString(), Size = Content.Length };

    private readonly RegistryClient _client = new(
        new RegistryOptions { RetryDelay = TimeSpan.FromMilliseconds(1), Attempts = 2 },
        TimeProvider.System
    );

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Redirect_within_the_registry_keeps_the_credentials()
    {
        using var registry = new ScriptedRegistry(
            (request, response) =>
            {
                if (request.Headers["Authorization"] is null)
                {
                    response.Headers["WWW-Authenticate"] = "Basic realm=\"x\"";
                    return ScriptedRegistry.SendAsync(response, [], 401);
                }

                return request.Url!.AbsolutePath.StartsWith("/v2/moved/", StringComparison.Ordinal)
                    ? ScriptedRegistry.SendAsync(response, Content)
                    : RedirectAsync(response, "/v2/moved/blob");
            }
        );
        Assert.Equal(Content, await GetAsync(registry));
    }

    /// <summary>Object storage on the same host, too, has credentials of its own in the address.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Credentials_are_not_sent_to_storage(bool onOtherHost)
    {
        var received = new ConcurrentQueue<string?>();
        using var other = new ScriptedRegistry(StoreAsync);
        using var registry = new ScriptedRegistry(
            (request, response) =>
            {
                if (request.Url!.AbsolutePath.StartsWith("/storage/", StringComparison.Ordinal))
                {
                    return StoreAsync(request, response);
                }

                response.Headers["WWW-Authenticate"] = "Basic realm=\"x\"";
                return request.Headers["Authorization"] is null
                    ? ScriptedRegistry.SendAsync(response, [], 401)
                    : RedirectAsync(response, (onOtherHost ? $"http://{other.Host}" : "") + "/storage/blob?signature=1");
            }
        );
        Assert.Equal(Content, await GetAsync(registry));
        Assert.Null(Assert.Single(received));

        Task StoreAsync(HttpListenerRequest request, HttpListenerResponse response)
        {
            received.Enqueue(request.Headers["Authorization"]);
            return ScriptedRegistry.SendAsync(response, Content);
        }
    }

    [Fact]
    public async Task Challenge_of_another_host_is_not_answered()
    {
        using var other = new ScriptedRegistry(
            (_, response) =>
            {
                response.Headers["WWW-Authenticate"] = "Basic realm=\"x\"";
                return ScriptedRegistry.SendAsync(response, [], 401);
            }
        );
        using var registry = new ScriptedRegistry((_, response) => RedirectAsync(response, $"http://{other.Host}/v2/a/blobs/x"));
        var error = await Assert.ThrowsAsync<RegistryException>(() => GetAsync(registry));
        Assert.Equal(RegistryFault.Unauthorized, error.Fault);
        Assert.Single(other.Requests);
    }

    [Fact]
    public async Task Refresh_token_is_not_sent_to_another_host()
    {
        using var other = new ScriptedRegistry((_, response) => ScriptedRegistry.SendAsync(response, "{\"token\":\"T\"}"u8.ToArray()));
        var host = "";
        using var registry = new ScriptedRegistry(
            (request, response) =>
            {
                if (request.Url!.AbsolutePath == "/token")
                {
                    return RedirectAsync(response, $"http://{other.Host}/token");
                }

                response.Headers["WWW-Authenticate"] = $"Bearer realm=\"http://{host}/token\",service=\"s\"";
                return ScriptedRegistry.SendAsync(response, [], 401);
            }
        );
        host = registry.Host;
        var repository = _client.Repository(host, "a", new RegistryCredentials { IdentityToken = "secret" });
        await Assert.ThrowsAsync<RegistryException>(() => repository.PingAsync(default));
        Assert.Empty(other.Requests);
    }

    [Theory]
    [InlineData(404)]
    [InlineData(401)]
    [InlineData(500)]
    public async Task Registry_needs_no_working_ping(int status)
    {
        var manifest = Encoding.ASCII.GetBytes("""{"schemaVersion":2,"config":{},"layers":[]}""");
        using var registry = new ScriptedRegistry(
            (request, response) =>
                request.Url!.AbsolutePath == "/v2/"
                    ? ScriptedRegistry.SendAsync(response, [], status)
                    : ScriptedRegistry.SendAsync(response, manifest)
        );
        var repository = _client.Repository(registry.Host, "a", null);
        await repository.PingAsync(default);
        Assert.Equal(Digest.Of(manifest), (await repository.GetManifestAsync("1", default)).Digest);
    }

    [Fact]
    public async Task Missing_manifest_of_a_static_registry_is_requested_once()
    {
        using var registry = new ScriptedRegistry((_, response) => ScriptedRegistry.SendAsync(response, [], 404));
        await Assert.ThrowsAsync<RegistryException>(() => _client.Repository(registry.Host, "a", null).GetManifestAsync("1", default));
        Assert.Single(registry.Requests);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Signed_address_is_requested_as_it_was_sent(bool isAbsolute)
    {
        const string signed = "/storage/%7Eblob?signature=%7E%41|%2f";
        using var registry = new ScriptedRegistry(
            (request, response) =>
            {
                var origin = isAbsolute ? $"http://{request.UserHostName}" : "";
                return request.RawUrl == signed ? ScriptedRegistry.SendAsync(response, Content) : RedirectAsync(response, origin + signed);
            }
        );
        Assert.Equal(Content, await GetAsync(registry));
    }

    [Theory]
    [InlineData(403)]
    [InlineData(404)]
    public async Task Storage_that_refuses_once_is_asked_again(int status)
    {
        var requests = 0;
        using var storage = new ScriptedRegistry(
            (_, response) => ScriptedRegistry.SendAsync(response, Content, ++requests == 1 ? status : 200)
        );
        using var registry = new ScriptedRegistry((_, response) => RedirectAsync(response, $"http://{storage.Host}/blob"));
        Assert.Equal(Content, await GetAsync(registry));
    }

    [Fact]
    public async Task Document_may_be_compressed_without_a_request_for_that()
    {
        using var compressed = new MemoryStream();
        await using (var gzip = new GZipStream(compressed, CompressionMode.Compress))
        {
            await gzip.WriteAsync(Content);
        }

        using var registry = new ScriptedRegistry(
            (_, response) =>
            {
                response.Headers["Content-Encoding"] = "gzip";
                return ScriptedRegistry.SendAsync(response, compressed.ToArray());
            }
        );
        Assert.Equal(Content, await GetAsync(registry));
    }

    private Task<byte[]> GetAsync(ScriptedRegistry registry) =>
        _client
            .Repository(registry.Host, "a", new RegistryCredentials { User = "anna", Password = "pw" })
            .GetSmallBlobAsync(Blob, 100, default);

    private static Task RedirectAsync(HttpListenerResponse response, string target)
    {
        response.Headers["Location"] = target;
        return ScriptedRegistry.SendAsync(response, [], 307);
    }
}

using System.Net;

namespace Swarm.Registry.Tests;

/// <summary>Registries, proxies and token servers that behave as Harbor's, Squid's and Docker Hub's do.</summary>
public sealed class CompanyNetworkTests
{
    private static readonly RegistryOptions Quick = new() { RetryDelay = TimeSpan.FromMilliseconds(1) };

    [Fact]
    public async Task Cookies_are_not_returned()
    {
        List<string?> cookies = [];
        using var registry = new ScriptedRegistry(
            (request, response) =>
            {
                cookies.Add(request.Headers["Cookie"]);
                response.Headers["Set-Cookie"] = "sid=1; Path=/";
                return ScriptedRegistry.SendAsync(response, []);
            }
        );
        using var client = new RegistryClient(Quick, TimeProvider.System);
        await client.Repository(registry.Host, "a", null).PingAsync(default);
        await client.Repository(registry.Host, "a", null).PingAsync(default);
        Assert.Equal([null, null], cookies);
    }

    [Fact]
    public async Task Proxy_gets_basic_credentials_although_it_offers_stronger_schemes()
    {
        using var proxy = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var client = new RegistryClient(
            Quick with
            {
                Proxies = new("", $"http://u:p@{proxy.LocalEndpoint}", ""),
            },
            TimeProvider.System
        );
        var pinging = client.Repository("registry.test", "a", null).PingAsync(limit.Token);
        await RefuseAsync();
        Assert.Contains("Proxy-Authorization: Basic dTpw", await RefuseAsync());
        await Assert.ThrowsAsync<RegistryException>(() => pinging);

        async Task<List<string>> RefuseAsync()
        {
            using var connection = await proxy.AcceptTcpClientAsync(limit.Token);
            using var reader = new StreamReader(connection.GetStream());
            List<string> head = [];
            while (await reader.ReadLineAsync(limit.Token) is { Length: > 0 } line)
            {
                head.Add(line);
            }

            connection.GetStream().Write("HTTP/1.1 407 No\r\nProxy-Authenticate: Negotiate, NTLM, Basic\r\nConnection: close\r\n\r\n"u8);
            return head;
        }
    }

    [Theory]
    [InlineData("http", "GET http://cdn.test/blob?signature=%7E HTTP/1.1")]
    [InlineData("https", "CONNECT cdn.test:443 HTTP/1.1")]
    public async Task Redirect_to_a_signed_address_goes_through_the_proxy(string scheme, string line)
    {
        using var proxy = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        using var registry = new ScriptedRegistry(
            (_, response) =>
            {
                response.Headers["Location"] = $"{scheme}://cdn.test/blob?signature=%7E";
                return ScriptedRegistry.SendAsync(response, [], 307);
            }
        );
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var options = Quick with { Proxies = new($"{proxy.LocalEndpoint}", $"{proxy.LocalEndpoint}", "") };
        using var client = new RegistryClient(options, TimeProvider.System);
        var pulling = client.Repository(registry.Host, "a", null).GetManifestAsync("1", limit.Token);

        using var connection = await proxy.AcceptTcpClientAsync(limit.Token);
        using var reader = new StreamReader(connection.GetStream());
        Assert.Equal(line, await reader.ReadLineAsync(limit.Token));
        await limit.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => pulling);
    }

    [Fact]
    public async Task Token_request_is_repeated_and_a_refused_login_shows_its_reason()
    {
        var statuses = new Queue<int>([503, 401]);
        using var registry = new ScriptedRegistry(
            (request, response) =>
            {
                response.Headers["WWW-Authenticate"] = $"Bearer realm=\"http://{request.Url!.Authority}/token\"";
                var status = request.Url.AbsolutePath == "/token" ? statuses.Dequeue() : 401;
                return ScriptedRegistry.SendAsync(response, """{"details":"token has expired"}"""u8.ToArray(), status);
            }
        );
        using var client = new RegistryClient(Quick, TimeProvider.System);
        var error = await Assert.ThrowsAsync<RegistryException>(() =>
            client.Repository(registry.Host, "a", new() { User = "u" }).PingAsync(default)
        );
        Assert.Matches("refused the stored login.*token has expired", error.Message);
    }
}

using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests;

/// <summary>Which task gets a request, and what it gets.</summary>
public sealed class RoutingTests : IAsyncLifetime
{
    private readonly ProxyRig _rig = new(TimeProvider.System);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _rig.DisposeAsync();

    [Fact]
    public async Task Longest_prefix_of_the_host_wins_and_wildcards_come_last()
    {
        await _rig.ServeAsync(SiteOf("shop", "shop.test"), SiteOf("api", "shop.test/api, solo.test/v1"), SiteOf("any", "*.shop.test"));
        foreach (var task in (string[])["shop.1", "api.1", "any.1"])
        {
            await _rig.StartTaskAsync(task);
        }

        foreach (
            var (url, expected) in new[]
            {
                ("https://shop.test/", "shop.1"),
                ("https://SHOP.test/api", "api.1"),
                ("https://shop.test/api/orders?all", "api.1"),
                ("https://shop.test/apis", "shop.1"),
                ("https://shop.test/API", "shop.1"),
                ("https://ann.shop.test/api", "any.1"),
                ("https://solo.test/v1/", "api.1"),
            }
        )
        {
            Assert.Equal((url, expected), (url, await _rig.Client.GetStringAsync(url)));
        }

        Assert.Equal(HttpStatusCode.NotFound, (await _rig.Client.GetAsync("https://solo.test/v2")).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await _rig.Client.GetAsync("http://a.b.shop.test/")).StatusCode);
        Assert.Equal([(200, 3L)], _rig.Host.Traffic.Services.Single(service => service.Name == "api").ByStatus);
    }

    [Theory]
    [InlineData("http://shop.test/store/a%20b?c=d", "https://shop.test:18443/store/a%20b?c=d")]
    [InlineData("http://www.shop.test/cart?c=d", "https://shop.test:18443/store/cart?c=d")]
    [InlineData("https://old.test/shop/cart", "https://shop.test:18443/store/cart")]
    [InlineData("https://www.shop.test//other.test/", "https://shop.test:18443/store//other.test/")]
    public async Task Plain_requests_and_other_names_are_redirected(string url, string location)
    {
        await _rig.ServeAsync(SiteOf("shop", "shop.test/store", "redirect=www.shop.test,old.test/shop", "strip-prefix=true"));
        var response = await _rig.Client.PostAsync(url, null);
        Assert.Equal((HttpStatusCode.PermanentRedirect, location), (response.StatusCode, response.Headers.Location?.OriginalString));
    }

    [Theory]
    [InlineData("/kept/a%2520b%2Fc;d?x=%26&y=/../", "/kept/a%2520b%2Fc;d?x=%26&y=/../")]
    [InlineData("/kept//.hidden", "/kept//.hidden")]
    [InlineData("/other/../kept/a", "/kept/a")]
    [InlineData("/kept/x/%2e%2E/a", "/kept/a")]
    [InlineData("http://shop.test/kept/a?b", "/kept/a?b")]
    [InlineData("/cut/a%2Fb?c", "/a%2Fb?c")]
    [InlineData("/kept/./%252e%252e/a/.", "/kept/%252e%252e/a/")]
    [InlineData("/cut?c", "/?c")]
    [InlineData("/c%75t/a", "/a")]
    public async Task Task_gets_the_target_as_the_client_wrote_it(string sent, string received)
    {
        await _rig.ServeAsync(SiteOf("kept", "http://shop.test/kept"), SiteOf("cut", "http://shop.test/cut", "strip-prefix=true"));
        foreach (var task in (string[])["kept.1", "cut.1"])
        {
            await _rig.StartTaskAsync(task, context =>
                context.Response.WriteAsync(context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget)
            );
        }

        Assert.Contains($"\r\n{received}\r\n", await _rig.SendVerbatimAsync("GET", sent));
    }

    [Fact]
    public async Task Client_cannot_claim_another_address()
    {
        await _rig.ServeAsync(SiteOf("shop", "shop.test/api", "strip-prefix=true"));
        await _rig.StartTaskAsync("shop.1", context =>
            context.Response.WriteAsync(string.Join('\n', context.Request.Headers.Select(one => $"{one.Key}: {one.Value}").Order()))
        );
        using var request = new HttpRequestMessage(HttpMethod.Get, "https://shop.test/api/");
        foreach (
            var name in (string[])
                ["X-Forwarded-For", "x_forwarded_for", "X-Forwarded-Port", "Forwarded", "X-Real-Ip", "Own", "Proxy", "Hop"]
        )
        {
            request.Headers.TryAddWithoutValidation(name, "192.0.2.1");
        }

        request.Headers.TryAddWithoutValidation("Connection", "hop, Host, X-Forwarded-For");

        Assert.Equal(
            """
            Host: shop.test
            Own: 192.0.2.1
            X-Forwarded-For: 127.0.0.1
            X-Forwarded-Host: shop.test
            X-Forwarded-Prefix: /api
            X-Forwarded-Proto: https
            """,
            await (await _rig.Client.SendAsync(request)).Content.ReadAsStringAsync()
        );
    }

    [Fact]
    public async Task Requests_are_spread_and_a_cookie_keeps_a_client_on_its_task()
    {
        await _rig.ServeAsync(SiteOf("shop", "shop.test", "sticky=true"));
        string[] tasks = ["shop.1", "shop.2", "shop.3"];
        foreach (var task in tasks)
        {
            await _rig.StartTaskAsync(task);
        }

        Assert.Equal(tasks, (await GetAsync(_rig.Client, 6)).Distinct().Order());

        var handler = _rig.Handler();
        handler.UseCookies = true;
        using var browser = new HttpClient(handler);
        var first = Assert.Single((await GetAsync(browser, 6)).Distinct());
        Assert.True(handler.CookieContainer.GetAllCookies() is [{ HttpOnly: true, Secure: true }]);
        _rig.Retire(first);
        Assert.NotEqual(first, Assert.Single((await GetAsync(browser, 6)).Distinct()));

        static async Task<List<string>> GetAsync(HttpClient client, int count) =>
            await AsyncEnumerable
                .Range(0, count)
                .Select(async (int _, CancellationToken token) => await client.GetStringAsync("https://shop.test/", token))
                .ToListAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Large_bodies_pass_in_both_directions(int version)
    {
        await _rig.ServeAsync(SiteOf("shop", "shop.test"));
        await _rig.StartTaskAsync("shop.1", async context =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            await context.Response.Body.WriteAsync(body.ToArray());
        });
        var sent = new byte[31 << 20];
        new Random(version).NextBytes(sent);
        var response = await _rig.Client.SendAsync(Post("https://shop.test/", version, new ByteArrayContent(sent)));
        Assert.Equal(version, response.Version.Major);
        Assert.Equal(SHA256.HashData(sent), SHA256.HashData(await response.Content.ReadAsByteArrayAsync()));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task WebSocket_passes_and_does_not_delay_the_stop_of_its_task(int version)
    {
        await _rig.ServeAsync(SiteOf("chat", "chat.test"));
        await _rig.StartTaskAsync("chat.1", async context =>
        {
            using var accepted = await context.WebSockets.AcceptWebSocketAsync();
            await using var stream = WebSocketStream.Create(accepted, WebSocketMessageType.Binary);
            await stream.CopyToAsync(stream);
        });
        using var socket = new ClientWebSocket();
        (socket.Options.HttpVersion, socket.Options.HttpVersionPolicy) = (VersionOf(version), HttpVersionPolicy.RequestVersionExact);
        await socket.ConnectAsync(new Uri("wss://chat.test/"), _rig.Client, default);
        _rig.Retire("chat.1");
        Assert.True(_rig.Proxy.Pools.DrainAsync(default).IsCompleted);

        await socket.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Binary, endOfMessage: true, default);
        var echo = new byte[5];
        await socket.ReceiveAsync(echo, default);
        Assert.Equal("hello"u8, echo);
    }

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task Grpc_reaches_the_task_over_HTTP_2_with_early_headers_and_trailers(string scheme)
    {
        await _rig.ServeAsync(SiteOf("rpc", $"{scheme}://rpc.test", $"scheme={scheme}"));
        var headSeen = new TaskCompletionSource();
        await _rig.StartTaskAsync(
            "rpc.1",
            async context =>
            {
                await context.Response.Body.FlushAsync();
                await headSeen.Task;
                await context.Response.WriteAsync($"{context.Request.Protocol} {context.Request.Headers.TE}");
                context.Response.AppendTrailer("grpc-status", "5");
            },
            HttpProtocols.Http2,
            isTls: scheme == "https"
        );
        var request = Post(
            $"{scheme}://rpc.test/a.B/C",
            2,
            new ByteArrayContent([0]) { Headers = { ContentType = new("application/grpc") } }
        );
        request.Headers.TE.Add(new("trailers"));
        var response = await _rig.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        headSeen.SetResult();
        Assert.Equal("HTTP/2 trailers", await response.Content.ReadAsStringAsync());
        Assert.Equal(["5"], response.TrailingHeaders.GetValues("grpc-status"));
    }

    [Theory]
    [InlineData(true, HttpStatusCode.OK, "^Serving")]
    [InlineData(false, HttpStatusCode.BadGateway, "^Task shop.1 ")]
    public async Task Task_may_speak_HTTPS(bool isTls, HttpStatusCode status, string log)
    {
        await _rig.ServeAsync(SiteOf("shop", "shop.test", "scheme=https"));
        await _rig.StartTaskAsync("shop.1", isTls: isTls);
        for (var request = 0; request < 2; request++)
        {
            Assert.Equal(status, (await _rig.Client.PostAsync("https://shop.test/", new StringContent("order"))).StatusCode);
        }

        Assert.Matches(log, _rig.Log.Last());
    }

    [Theory]
    [InlineData("xn--bcher-kva.test")]
    [InlineData("xn--fa-hia.xn--p1ai.test")]
    public async Task International_name_is_served_and_redirected(string host)
    {
        await _rig.ServeAsync(SiteOf("shop", host));
        await _rig.StartTaskAsync("shop.1", context => context.Response.WriteAsync($"{context.Request.Headers.Host}"));
        Assert.Equal(host, await _rig.Client.GetStringAsync($"https://{host}/"));
        Assert.Equal($"https://{host}:{HttpsPort}/", (await _rig.Client.GetAsync($"http://{host}/")).Headers.Location?.OriginalString);
    }

    private static HttpRequestMessage Post(string url, int version, HttpContent content) =>
        new(HttpMethod.Post, url)
        {
            Version = VersionOf(version),
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };

    private static Version VersionOf(int major) => major == 1 ? HttpVersion.Version11 : HttpVersion.Version20;
}

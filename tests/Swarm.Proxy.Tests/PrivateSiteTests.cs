using System.Net;
using System.Net.Http.Headers;
using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Proxy.Access;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests;

/// <summary>Sites that are limited to addresses and to users. The client at 127.0.0.1 is a trusted balancer.</summary>
public sealed class PrivateSiteTests : IAsyncLifetime
{
    private const string Url = "https://shop.test/",
        Ann = "ann:tea for two";

    private readonly HurriedTime _time = new();
    private readonly ProxyRig _rig;

    public PrivateSiteTests() => _rig = new ProxyRig(_time);

    public async ValueTask InitializeAsync()
    {
        foreach (var service in (string[])["shop", "open"])
        {
            await _rig.StartTaskAsync($"{service}.1", context =>
                context.Response.WriteAsync(service + context.Request.Headers.Authorization)
            );
        }
    }

    public async ValueTask DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData("127.0.0.2", null, 200)]
    [InlineData("127.0.0.3", null, 403)]
    [InlineData("127.0.0.3", "10.1.2.3", 403)]
    [InlineData("127.0.0.2", "10.1.2.3", 200)]
    [InlineData("127.0.0.2", "203.0.113.7", 403)]
    [InlineData("127.0.0.1", "10.1.2.3", 200)]
    [InlineData("127.0.0.1", "::ffff:10.1.2.3", 200)]
    [InlineData("127.0.0.1", "2001:db8:1::7", 200)]
    [InlineData("127.0.0.1", "2001:db8:2::7", 403)]
    [InlineData("127.0.0.1", "10.1.2.3, 203.0.113.7", 403)]
    [InlineData("127.0.0.1", "203.0.113.7, 10.1.2.3", 200)]
    [InlineData("127.0.0.1", "10.1.2.3, unknown", 403)]
    public async Task Site_is_open_only_to_its_addresses_also_behind_a_balancer(string from, string? forwardedFor, int status)
    {
        await ServeAsync(SiteOf("shop", "shop.test", "allow=127.0.0.1,127.0.0.2, 10.0.0.0/8 2001:db8:1::/48"));
        using var client = ClientAt(from);
        client.DefaultRequestHeaders.Add("X-Forwarded-For", forwardedFor is null ? [] : [forwardedFor]);
        Assert.Equal(status, (await AskAsync(client, Url)).Status);
    }

    [Fact]
    public async Task Visitor_needs_the_address_and_the_password_and_the_task_gets_no_password()
    {
        await ServeAsync(WithUsers(SiteOf("shop", "shop.test", "allow=127.0.0.2", "users=staff", "redirect=www.shop.test")));
        using HttpClient inside = ClientAt("127.0.0.2"),
            outside = ClientAt("127.0.0.3");
        Assert.Equal((200, "shop"), await AskAsync(inside, Url, Ann));
        Assert.Equal((200, "shop"), await AskAsync(inside, Url, "bo:größer:als"));
        Assert.Equal(403, (await AskAsync(outside, Url, Ann)).Status);
        Assert.Equal(403, (await AskAsync(outside, "https://www.shop.test/")).Status);
        Assert.Equal(401, (await AskAsync(inside, Url, "ann:größer:als")).Status);
        Assert.Equal(401, (await AskAsync(inside, Url, "eve:tea for two")).Status);
        Assert.Equal(401, (await AskAsync(inside, Url, "ann:")).Status);
        Assert.Equal("Basic", (await inside.GetAsync(Url)).Headers.WwwAuthenticate.Single().Scheme);
        Assert.Equal(HttpStatusCode.Unauthorized, (await inside.SendAsync(new(HttpMethod.Options, Url))).StatusCode);

        // A browser must not be asked for the password before it has TLS.
        var plain = await inside.GetAsync("http://shop.test/");
        Assert.Equal((HttpStatusCode.PermanentRedirect, 0), (plain.StatusCode, plain.Headers.WwwAuthenticate.Count));
    }

    [Fact]
    public async Task User_that_a_later_leader_no_longer_reads_from_the_same_secret_is_refused()
    {
        var site = SiteOf("shop", "shop.test", "users=staff");
        await ServeAsync(WithUsers(site));
        Assert.Equal(200, (await AskAsync(_rig.Client, Url, Ann)).Status);

        await ServeAsync(WithUsers(site, "bo:other"));

        Assert.Equal(401, (await AskAsync(_rig.Client, Url, Ann)).Status);
    }

    [Fact]
    public async Task Passwords_of_a_site_cannot_be_guessed_quickly()
    {
        await ServeAsync(WithUsers(SiteOf("shop", "shop.test", "users=staff")));
        using HttpClient guesser = ClientAt("127.0.0.2"),
            neighbour = ClientAt("127.0.0.2"),
            other = ClientAt("127.0.0.3");
        Assert.Equal(200, (await AskAsync(neighbour, Url, Ann)).Status);
        Assert.Equal(200, (await AskAsync(guesser, Url, Ann)).Status);
        var guesses = 0;
        while (guesses < 100 && (await AskAsync(guesser, Url, $"ann:guess {guesses}")).Status == 401)
        {
            guesses++;
        }

        Assert.Equal((10, 11), (guesses, _time.Delays));
        await ServeAsync(WithUsers(SiteOf("shop", "shop.test,other.test", "users=staff")));
        Assert.Equal(429, (await AskAsync(guesser, Url, Ann)).Status);
        Assert.Equal(200, (await AskAsync(neighbour, Url, Ann)).Status);
        Assert.Equal(200, (await AskAsync(other, Url, Ann)).Status);
    }

    [Fact]
    public async Task Old_password_that_a_program_repeats_locks_nobody_out_and_a_removed_user_is_out_at_once()
    {
        await ServeAsync(WithUsers(SiteOf("shop", "shop.test", "users=staff")));
        using var client = ClientAt("127.0.0.2");
        Assert.Equal(200, (await AskAsync(client, Url, Ann)).Status);
        await ServeAsync(WithUsers(SiteOf("shop", "shop.test", "users=staff.2"), "ann:coffee"));
        for (var count = 0; count < 20; count++)
        {
            Assert.Equal(401, (await AskAsync(client, Url, Ann)).Status);
        }

        Assert.Equal(200, (await AskAsync(client, Url, "ann:coffee")).Status);
    }

    [Fact]
    public async Task Site_without_its_secret_is_closed()
    {
        await ServeAsync(SiteOf("shop", "shop.test", "users=staff"));
        Assert.Equal(503, (await AskAsync(_rig.Client, Url, Ann)).Status);
    }

    [Theory]
    [InlineData("/admin", 403)]
    [InlineData("/%61dmin/x", 403)]
    [InlineData("/x/../admin", 403)]
    [InlineData("/x/%2e%2E/admin", 403)]
    [InlineData("http://shop.test/admin", 403)]
    [InlineData("//admin", 400)]
    [InlineData("/ADMIN", 400)]
    [InlineData("/admin;x/y", 400)]
    [InlineData("/admin%2Fx", 400)]
    [InlineData("/%2Fadmin", 400)]
    [InlineData("/%2561dmin", 400)]
    [InlineData("/admin%20/x", 400)]
    [InlineData("/admin%3Fx", 400)]
    [InlineData("/admin\\x", 400)]
    [InlineData("/x/..;/admin", 400)]
    [InlineData("/x/..%2Fadmin", 400)]
    [InlineData("/administrator", 200)]
    [InlineData("/x//admin;y/a%2Fb?next=../admin", 200)]
    public async Task No_spelling_of_a_private_path_reaches_the_open_service(string target, int status)
    {
        await ServeAsync(SiteOf("shop", "http://shop.test/admin", "allow=10.0.0.1"), SiteOf("open", "http://shop.test"));
        Assert.StartsWith($"HTTP/1.1 {status} ", await _rig.SendVerbatimAsync("GET", target));
    }

    [Theory]
    [InlineData("STAGING.shop.test")]
    [InlineData("staging.shop.test.")]
    [InlineData("staging.shop.test.:80")]
    public async Task No_spelling_of_a_private_host_reaches_an_open_wildcard(string host)
    {
        await ServeAsync(SiteOf("shop", "http://staging.shop.test", "allow=10.0.0.1"), SiteOf("open", "http://*.shop.test"));
        _rig.Client.DefaultRequestHeaders.Host = host;
        Assert.Equal(403, (await AskAsync(_rig.Client, "http://any/")).Status);
    }

    [Fact]
    public async Task Open_path_of_a_private_host_gets_none_of_its_passwords()
    {
        await ServeAsync(WithUsers(SiteOf("shop", "shop.test", "users=staff")), SiteOf("open", "shop.test/public"));
        Assert.Equal((200, "open"), await AskAsync(_rig.Client, Url + "public", Ann));
        Assert.Equal((200, "openBasic eDp5"), await AskAsync(_rig.Client, Url + "public", "x:y"));
        Assert.Equal(400, (await AskAsync(_rig.Client, Url + "public/..;/orders")).Status);
    }

    [Fact]
    public async Task WebSockets_and_gRPC_need_the_password_too()
    {
        await _rig.StartTaskAsync("chat.1", async context => (await context.WebSockets.AcceptWebSocketAsync()).Dispose());
        await _rig.StartTaskAsync(
            "calls.1",
            context => context.Response.WriteAsync($"called{context.Request.Headers.Authorization}"),
            HttpProtocols.Http2
        );
        await ServeAsync(WithUsers(SiteOf("chat", "chat.test", "users=staff")), WithUsers(SiteOf("calls", "calls.test", "users=staff")));
        foreach (var version in (Version[])[HttpVersion.Version11, HttpVersion.Version20])
        {
            Assert.Equal(HttpStatusCode.Unauthorized, await OpenSocketAsync(version, null));
            Assert.True(await OpenSocketAsync(version, Ann) is HttpStatusCode.SwitchingProtocols or HttpStatusCode.OK);
        }

        Assert.Equal(HttpStatusCode.Unauthorized, (await CallAsync(null)).StatusCode);
        Assert.Equal("called", await (await CallAsync(Ann)).Content.ReadAsStringAsync());

        Task<HttpResponseMessage> CallAsync(string? login) =>
            _rig.Client.SendAsync(
                new(HttpMethod.Post, "https://calls.test/Shop/Order")
                {
                    Version = HttpVersion.Version20,
                    Content = new StringContent("", null, "application/grpc"),
                    Headers = { Authorization = HeaderOf(login) },
                }
            );
    }

    [Theory]
    [InlineData("rené:café-2027", "rene\u0301:cafe\u0301-2027")]
    [InlineData("rene\u0301:cafe\u0301-2027", "rené:café-2027")]
    public async Task Accent_may_be_a_character_of_its_own(string written, string typed)
    {
        await ServeAsync(WithUsers(SiteOf("shop", "shop.test", "users=staff"), written));
        Assert.Equal(200, (await AskAsync(_rig.Client, Url, typed)).Status);
    }

    [Theory]
    [InlineData(1, "users=staff", "users=staff.2")]
    [InlineData(2, "users=staff", "users=staff.2")]
    [InlineData(1, "allow=127.0.0.2,127.0.0.3", "allow=127.0.0.2")]
    [InlineData(2, "allow=none", "allow=127.0.0.2")]
    public async Task Change_ends_only_the_WebSockets_that_it_would_refuse(int version, string before, string after)
    {
        await _rig.StartTaskAsync("chat.1", async context =>
        {
            using var accepted = await context.WebSockets.AcceptWebSocketAsync();
            await using var stream = WebSocketStream.Create(accepted, WebSocketMessageType.Binary);
            await stream.CopyToAsync(stream);
        });
        await ServeAsync(Chat(before, $"{Ann}\nbo:coffee"));
        using HttpClient first = ClientAt("127.0.0.2"),
            second = ClientAt("127.0.0.3");
        using ClientWebSocket kept = await ConnectAsync(first, Ann),
            removed = await ConnectAsync(second, "bo:coffee");

        await ServeAsync(Chat(after, Ann));
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        await Assert.ThrowsAsync<WebSocketException>(() => removed.ReceiveAsync(new byte[1], deadline.Token));
        await kept.SendAsync(new byte[1], WebSocketMessageType.Binary, endOfMessage: true, deadline.Token);
        Assert.Equal(1, (await kept.ReceiveAsync(new byte[1], deadline.Token)).Count);

        static Site Chat(string label, string users) =>
            SiteOf("chat", "chat.test", label) is var site && label.StartsWith("users", StringComparison.Ordinal)
                ? WithUsers(site, users)
                : site;

        async Task<ClientWebSocket> ConnectAsync(HttpClient client, string login)
        {
            var socket = new ClientWebSocket
            {
                Options = { HttpVersion = new(version, version % 2), HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact },
            };
            socket.Options.SetRequestHeader("Authorization", HeaderOf(login)!.ToString());
            await socket.ConnectAsync(new("wss://chat.test/"), client, default);
            return socket;
        }
    }

    [Theory]
    [InlineData("allow=none", "files.test")]
    [InlineData("users=staff", "other.test")]
    public async Task Download_ends_when_its_site_begins_to_ask_for_a_password_or_its_private_address_goes(string before, string host)
    {
        await _rig.StartTaskAsync("files.1", async context =>
        {
            await context.Response.WriteAsync("start");
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        });
        var site = SiteOf("files", "files.test", before);
        await ServeAsync(site.Guard is null ? site : WithUsers(site));
        using var request = new HttpRequestMessage(HttpMethod.Get, "https://files.test/") { Headers = { Authorization = HeaderOf(Ann) } };
        using var response = await _rig.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);

        await ServeAsync(WithUsers(SiteOf("files", host, "users=staff")));
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        await Assert.ThrowsAsync<HttpRequestException>(() => response.Content.ReadAsStringAsync(deadline.Token));
    }

    private static AuthenticationHeaderValue? HeaderOf(string? login) =>
        login is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));

    private static Site WithUsers(Site site, string users = $"{Ann}\nbo:größer:als")
    {
        var secret = new Secret { Id = site.Guard!.UsersSecret, Data = Encoding.UTF8.GetBytes(users) };
        return site with { Guard = site.Guard with { UsersId = secret.Id, Users = UsersFile.Hash(secret) } };
    }

    private HttpClient ClientAt(string address) => new(_rig.Handler(IPAddress.Parse(address)));

    private Task ServeAsync(params Site[] sites) => _rig.ApplyAsync(ConfigurationOf(sites) with { TrustedProxies = ["127.0.0.1/32"] });

    private async Task<HttpStatusCode> OpenSocketAsync(Version version, string? login)
    {
        using var socket = new ClientWebSocket { Options = { HttpVersion = version, CollectHttpResponseDetails = true } };
        socket.Options.SetRequestHeader("Authorization", HeaderOf(login)?.ToString());
        await Record.ExceptionAsync(() => socket.ConnectAsync(new("wss://chat.test/"), _rig.Client, default));
        return socket.HttpStatusCode;
    }

    private static async Task<(int Status, string Text)> AskAsync(HttpClient client, string url, string? login = null)
    {
        using var response = await client.SendAsync(new(HttpMethod.Get, url) { Headers = { Authorization = HeaderOf(login) } });
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Stands still, so that no attempt is forgiven, and ends the delay of a wrong password at once.</summary>
    private sealed class HurriedTime : TimeProvider
    {
        private int _delays;

        internal int Delays => _delays;

        public override long GetTimestamp() => 0;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var isDelay = dueTime == SiteGate.FailureDelay && state is Task;
            Interlocked.Add(ref _delays, isDelay ? 1 : 0);
            return base.CreateTimer(callback, state, isDelay ? TimeSpan.Zero : Timeout.InfiniteTimeSpan, period);
        }
    }
}

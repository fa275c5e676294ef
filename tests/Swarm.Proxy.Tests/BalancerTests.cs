using System.Net;
using System.Net.Security;
using System.Text;
using Microsoft.AspNetCore.Http;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Proxy.Backends;
using Swarm.Proxy.Tests.Differential;
using Swarm.Proxy.Visitors;
using Swarm.Store;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests;

/// <summary>Who may name the client of a request.</summary>
public sealed class BalancerTests
{
    private const string Trusted = "127.0.0.1",
        Claim = "X-Forwarded-For: 192.0.2.9\r\nX-Forwarded-Proto: https\r\n",
        Version1 = "PROXY TCP4 192.0.2.1 10.0.0.1 1 80\r\n",
        Version2 = "\r\n\r\n\0\r\nQUIT\n",
        Addresses = "\u00c0\0\u0002\u0001aaaappqq";

    [Theory]
    [InlineData(Trusted, "", Claim, "192.0.2.9 https")]
    [InlineData(Trusted, "", "X-Forwarded-For: 192.0.2.9, 192.0.2.1:4711\r\nX-Forwarded-For: 10.0.0.7\r\n", "192.0.2.1 http")]
    [InlineData(Trusted, "", "X-Forwarded-For: 192.0.2.9, unknown\r\n", "127.0.0.1 http")]
    [InlineData(Trusted, "", "X-Forwarded-For: 2001:db8::1\r\n", "2001:db8::1 http")]
    [InlineData(Trusted, Version1, Claim, "192.0.2.1 http")]
    [InlineData(Trusted, "PROXY TCP6 2001:db8::1 ::1 1 80\r\n", "", "2001:db8::1 http")]
    [InlineData(Trusted, "PROXY UNKNOWN\r\n", "", "127.0.0.1 http")]
    [InlineData(Trusted, Version2 + "!\u0011\0\u000c" + Addresses, Claim, "192.0.2.1 http")]
    [InlineData(Trusted, Version2 + "!\u0011\0\u0018" + Addresses + "\u0004\0\u0001x \0\u0005\u0001\0\0\0\0", "", "192.0.2.1 https")]
    [InlineData(Trusted, Version2 + " \0\0\0", "", "127.0.0.1 http")]
    [InlineData(Trusted, "PROXY TCP4 192.0.2.1 10.0.0.1 1 443\r\n", "", "192.0.2.1 https")]
    [InlineData(Trusted, Version2 + "!\u0011\0\u000c\u00c0\0\u0002\u0001aaaapp\u0001\u00bb", "", "192.0.2.1 https")]
    [InlineData(Trusted, "", "CloudFront-Forwarded-Proto: https\r\n", "127.0.0.1 https")]
    [InlineData(Trusted, "", "CloudFront-Forwarded-Proto: https\r\nX-Forwarded-Proto: http\r\n", "127.0.0.1 http")]
    [InlineData("127.0.0.2", "", Claim, "127.0.0.2 http")]
    [InlineData("127.0.0.2", Version1, "", null)]
    public async Task Only_a_trusted_balancer_names_the_client(string from, string header, string fields, string? client)
    {
        await using var rig = await StartAsync();
        await using var connection = await rig.ConnectAsync(HttpPort, IPAddress.Parse(from));
        Assert.Equal(client, (await AskAsync(new Wire(connection), header, "shop.test", fields))["client"]);
    }

    [Theory]
    [InlineData(Trusted, "GET / HTTP/1.1\r\nHost: 10.0.0.1:80", 200)]
    [InlineData(Trusted, "HEAD /health HTTP/1.1\r\nHost: [2001:db8::1]", 200)]
    [InlineData(Trusted, "OPTIONS / HTTP/1.0", 200)]
    [InlineData(Trusted, "GET / HTTP/1.1\r\nHost: typo.test", 404)]
    [InlineData(Trusted, "GET / HTTP/1.1\r\nHost: 10.0.0.1\r\nX-Forwarded-For: 192.0.2.9", 404)]
    [InlineData(Trusted, "DELETE / HTTP/1.1\r\nHost: 10.0.0.1", 404)]
    [InlineData("127.0.0.2", "GET / HTTP/1.1\r\nHost: 10.0.0.1", 404)]
    public async Task Health_check_of_a_trusted_balancer_needs_no_site(string from, string head, int status)
    {
        await using var rig = await StartAsync();
        await using var connection = await rig.ConnectAsync(HttpPort, IPAddress.Parse(from));
        await new Wire(connection).WriteAsync(head + "\r\n\r\n");

        using var answer = new StreamReader(connection);
        Assert.StartsWith($"HTTP/1.1 {status} ", await answer.ReadLineAsync());
    }

    [Fact]
    public async Task Only_a_trusted_balancer_may_leave_out_the_server_name()
    {
        await using var rig = await StartAsync();
        await using var balancer = new SslStream(await rig.ConnectAsync(HttpsPort));
        await balancer.AuthenticateAsClientAsync(TaskDialer.TlsOptions(""));
        Assert.Equal("192.0.2.9 https", (await AskAsync(new Wire(balancer), "", "secure.test", Claim))["client"]);

        await using var stranger = new SslStream(await rig.ConnectAsync(HttpsPort, IPAddress.Parse("127.0.0.2")));
        await Assert.ThrowsAsync<IOException>(() => stranger.AuthenticateAsClientAsync(TaskDialer.TlsOptions("")));
    }

    [Fact]
    public async Task Each_request_of_a_balancer_has_its_own_client_and_scheme()
    {
        await using var rig = await StartAsync();
        await using var connection = await rig.ConnectAsync(HttpPort);
        var wire = new Wire(connection);
        Assert.Equal("192.0.2.9 https", (await AskAsync(wire, "", "secure.test", Claim))["client"]);
        Assert.Equal("https://secure.test/", (await AskAsync(wire, "", "secure.test", ""))["location"]);
        Assert.Equal("127.0.0.1 http", (await AskAsync(wire, "", "shop.test", ""))["client"]);
    }

    [Theory]
    [InlineData("PROXY TCP4 nobody 10.0.0.1 1 80\r\n")]
    [InlineData("PROXY TCP4 192.0.2.1")]
    [InlineData(Version2 + "!\u0011\0\u0002ab")]
    [InlineData(Version2 + "1\u0011\0\u000c" + Addresses)]
    [InlineData(Version2 + "!\u0011\0\u000f" + Addresses + " \u00ff\u00ff")]
    public Task Malformed_header_is_refused(string header) =>
        Assert.ThrowsAnyAsync<IOException>(() =>
            ProxyHeader.ReadAsync(System.IO.Pipelines.PipeReader.Create(new MemoryStream(Encoding.Latin1.GetBytes(header))), default)
        );

    [Fact]
    public async Task Setting_is_checked_and_survives_an_update_that_does_not_name_it()
    {
        var store = new MemoryStore(TimeProvider.System);
        var site = new Service { Id = "shop", Spec = SpecOf("shop", "shop.test") };
        await store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "c" }).Create(site), default);
        var control = new ProxyControl(store, TimeProvider.System);
        await control.UpdateAsync(new ClusterProxy(), null, ["10.0.0.1", "2001:DB8::/32"], default);
        await control.UpdateAsync(new ClusterProxy(), floating: null, trusted: null, default);
        foreach (var invalid in (string[])["10", "lb.test", "10.0.0.0/33", "", null!])
        {
            await Assert.ThrowsAsync<ControlException>(() => control.UpdateAsync(new ClusterProxy(), null, [invalid], default));
        }

        Assert.Equal<string>(["10.0.0.1/32", "2001:db8::/32"], SiteCatalog.ConfigurationOf(store.View).TrustedProxies);
    }

    private static async Task<Seen> AskAsync(Wire wire, string header, string host, string fields)
    {
        await wire.WriteAsync($"{header}GET / HTTP/1.1\r\nHost: {host}\r\n{fields}\r\n");
        return await wire.ReadHeadAsync(new Seen());
    }

    private static async Task<ProxyRig> StartAsync()
    {
        var rig = new ProxyRig(TimeProvider.System);
        await rig.ApplyAsync(
            ConfigurationOf(SiteOf("shop", "http://shop.test,secure.test")) with
            {
                TrustedProxies = [Trusted + "/32", "10.0.0.0/8"],
            }
        );
        await rig.StartTaskAsync("shop.1", context =>
        {
            context.Response.Headers.Append(
                "Client",
                $"{context.Request.Headers["X-Forwarded-For"]} {context.Request.Headers["X-Forwarded-Proto"]}"
            );
            return Task.CompletedTask;
        });
        return rig;
    }
}

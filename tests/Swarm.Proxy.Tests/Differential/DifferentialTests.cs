using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Swarm.Proxy.Backends;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests.Differential;

/// <summary>Each scenario goes to the task directly and through a site, and both ends must see the same.</summary>
public sealed class DifferentialTests
{
    private static readonly int Seeds = int.TryParse(Environment.GetEnvironmentVariable("SWARM_PROXY_SEEDS"), out var count) ? count : 100;
    private static readonly int First = int.TryParse(Environment.GetEnvironmentVariable("SWARM_PROXY_FIRST_SEED"), out var first)
        ? first
        : 0;

    [Theory]
    [InlineData("1.0")]
    [InlineData("1.1")]
    [InlineData("2")]
    public async Task Both_ends_see_the_same_through_a_site(string version)
    {
        await using var rig = new ProxyRig(new FakeTimeProvider());
        Play play = null!;
        using var task = new RawTask(rig, wire => play.AnswerAsync(wire));
        var handler = rig.Handler();
        handler.RequestHeaderEncodingSelector = handler.ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1;
        handler.MaxResponseHeadersLength = 128;
        using var http2 = new HttpMessageInvoker(handler);
        foreach (var seed in Enumerable.Range(First, Seeds))
        {
            var scenario = new Scenario(seed, version);
            await rig.ServeAsync(SiteOf("shop", scenario.IsTls ? "shop.test" : "http://shop.test,other.test"));
            var failure = await Record.ExceptionAsync(() => CompareAsync(scenario).WaitAsync(TimeSpan.FromMinutes(1)));
            Assert.True(failure is null, $"seed {seed} ({scenario}): {failure}\ntask: {task.LastFailure}\nproxy: {rig.Log.Last()}");
        }

        Assert.All(rig.Log, line => Assert.StartsWith("Serving sites", line));

        async Task CompareAsync(Scenario scenario)
        {
            var direct = play = new Play(scenario);
            using var client = new TcpClient { NoDelay = true };
            await client.ConnectAsync(task.Endpoint);
            await AskAsync(direct, client.GetStream(), isTls: false);
            play = new Play(scenario);
            if (version == "2")
            {
                await play.AskOverHttp2Async(http2);
            }
            else
            {
                await AskAsync(play, await rig.ConnectAsync(scenario.IsTls ? HttpsPort : HttpPort), scenario.IsTls);
            }

            Assert.Equal($"{direct.ByTask}", $"{play.ByTask}");
            Assert.Equal($"{direct.ByClient}", $"{play.ByClient}");
            Assert.Equal(scenario.IsTls ? "https" : "http", play.ByTask["x-forwarded-proto"]);
        }
    }

    private static async Task AskAsync(Play play, NetworkStream connection, bool isTls)
    {
        await using var tls = new SslStream(connection);
        if (isTls)
        {
            await tls.AuthenticateAsClientAsync(TaskDialer.TlsOptions("shop.test"));
        }

        await play.AskAsync(new Wire(isTls ? tls : connection), () => connection.Socket.Shutdown(SocketShutdown.Send));
    }
}

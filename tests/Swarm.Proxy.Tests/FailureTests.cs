using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Proxy.Backends;
using Swarm.Proxy.Forwarding;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests;

/// <summary>What clients see while tasks stop, start and fail.</summary>
public sealed class FailureTests : IAsyncLifetime
{
    private const string Url = "http://shop.test/";

    private readonly TimerCount _time = new();
    private readonly ProxyRig _rig;

    public FailureTests() => _rig = new ProxyRig(_time);

    public async ValueTask InitializeAsync() =>
        await _rig.ServeAsync(SiteOf("shop", Url) with { UnavailablePage = "back soon"u8.ToArray() });

    public async ValueTask DisposeAsync() => await _rig.DisposeAsync();

    [Fact]
    public async Task Site_without_tasks_answers_503_with_its_page()
    {
        _time.Advance(SiteForwarder.HoldTime);
        var response = await _rig.Client.GetAsync(Url);
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "back soon"), (response.StatusCode, await response.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task Request_waits_for_the_task_that_replaces_the_last_one()
    {
        var response = _rig.Client.GetStringAsync(Url);
        await UntilAsync(() => _time.Timers > 0);
        await _rig.StartTaskAsync("shop.2");
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("shop.2", await response);
    }

    [Fact]
    public async Task Request_that_waits_in_vain_gets_503()
    {
        var response = _rig.Client.GetAsync(Url);
        await UntilAsync(() => _time.Timers > 0);
        _time.Advance(SiteForwarder.HoldTime);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await response).StatusCode);
    }

    [Fact]
    public async Task Request_with_a_body_goes_to_another_task_if_one_refuses_the_connection()
    {
        await _rig.StartTaskAsync("shop.1", context => context.Request.Body.CopyToAsync(context.Response.Body));
        await _rig.StartTaskAsync("shop.2");
        await _rig.KillAsync("shop.2");
        for (var i = 0; i < 4; i++)
        {
            Assert.Equal(
                $"order {i}",
                await (await _rig.Client.PostAsync(Url, new StringContent($"order {i}"))).Content.ReadAsStringAsync()
            );
        }
    }

    [Theory]
    [InlineData("GET", 2)]
    [InlineData("POST", 1)]
    [InlineData("DELETE", 1)]
    public async Task Only_a_safe_request_is_repeated_after_its_task_dropped_it_and_only_once(string method, int expected)
    {
        HashSet<string> reached = [];
        foreach (var task in (string[])["shop.1", "shop.2", "shop.3"])
        {
            await _rig.StartTaskAsync(task, context =>
            {
                reached.Add(task);
                context.Abort();
                return Task.CompletedTask;
            });
        }

        var response = await _rig.Client.SendAsync(new HttpRequestMessage(new HttpMethod(method), Url));
        Assert.Equal((HttpStatusCode.BadGateway, expected), (response.StatusCode, reached.Count));
    }

    [Fact]
    public async Task Each_502_is_logged_up_to_a_limit_for_each_minute()
    {
        await _rig.StartTaskAsync("shop.1", context => Task.Run(context.Abort));
        for (var request = 0; request < 100; request++)
        {
            Assert.Equal(HttpStatusCode.BadGateway, (await _rig.Client.PostAsync(Url, null)).StatusCode);
        }

        _time.Advance(TimeSpan.FromMinutes(1));
        await _rig.Client.PostAsync(Url, null);
        Assert.Equal(
            SiteForwarder.MaxLogLines + 1,
            _rig.Log.Count(line => line.StartsWith("Task shop.1 of service shop did not answer", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Request_that_a_task_has_read_is_not_delivered_again_on_a_new_connection()
    {
        var deliveries = 0;
        using var task = new TcpListener(NextAddress(), TaskPort);
        task.Start();
        _rig.AddEndpoint("shop.1", ((IPEndPoint)task.LocalEndpoint).Address);

        // The second request reuses the connection. The task reads it and exits.
        var first = _rig.Client.GetAsync(Url);
        using var connection = await task.AcceptSocketAsync();
        await connection.ReceiveAsync(new byte[4096]);
        await connection.SendAsync("HTTP/1.1 204 No Content\r\n\r\n"u8.ToArray());
        await first;
        var second = _rig.SendVerbatimAsync("POST", "/");
        using var used = await ReceiveAsync(connection, task);
        await _rig.StartTaskAsync("shop.2", context => context.Response.WriteAsync($"{Interlocked.Increment(ref deliveries)}"));
        task.Stop();
        used.Shutdown(SocketShutdown.Both);
        Assert.StartsWith("HTTP/1.1 502", await second);
        Assert.Equal(0, deliveries);

        // The proxy may have opened another connection, if the first was not back in its pool yet.
        static async Task<Socket> ReceiveAsync(Socket old, TcpListener listener)
        {
            await UntilAsync(() => old.Available > 0 || listener.Pending());
            var socket = old.Available > 0 ? old : await listener.AcceptSocketAsync();
            await socket.ReceiveAsync(new byte[4096]);
            return socket;
        }
    }

    [Fact]
    public async Task Tasks_of_a_node_that_has_lost_its_floating_address_are_avoided()
    {
        await _rig.StartTaskAsync("shop.1");
        await _rig.StartTaskAsync("shop.2");
        _rig.Locate("shop.1", "192.0.2.1");
        _rig.Proxy.Pools.AvoidNodeAt(IPAddress.Parse("192.0.2.1"));
        for (var i = 0; i < 4; i++)
        {
            Assert.Equal("shop.2", await _rig.Client.GetStringAsync(Url));
        }
    }

    [Fact]
    public async Task Node_takes_part_for_floating_addresses_only_while_its_ports_are_open()
    {
        await using var rig = new ProxyRig(_time);
        using var other = new TcpListener(rig.Host.Address, HttpPort);
        other.Start();
        using var stop = new CancellationTokenSource();
        var last = "";
        var host = rig.Host with { SetFloating = (addresses, isServing) => last = $"{string.Join(',', addresses)} {isServing}" };
        var proxy = new NodeProxy(host, TimeProvider.System, NullLogger.Instance);
        var running = proxy.RunAsync(stop.Token);
        proxy.Configure(ConfigurationOf(SiteOf("shop", Url)) with { FloatingAddresses = ["192.0.2.100"] });
        await UntilAsync(() => last == "192.0.2.100 False", () => last);
        other.Stop();
        await UntilAsync(() => last == "192.0.2.100 True", () => last);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Equal(" True", last);
    }

    [Fact]
    public async Task Drain_waits_for_requests_in_flight_and_new_ones_go_elsewhere()
    {
        var (response, finish) = await StartSlowRequestAsync();
        await _rig.StartTaskAsync("shop.2");
        _rig.Retire("shop.1");
        var drain = _rig.Proxy.Pools.DrainAsync(default);
        Assert.Equal("shop.2", await _rig.Client.GetStringAsync(Url));
        Assert.False(drain.IsCompleted);
        finish.SetResult();
        await drain;
        Assert.Equal("slow", await response);
    }

    [Fact]
    public async Task Request_that_never_ends_delays_the_drain_only_for_a_while()
    {
        var (response, finish) = await StartSlowRequestAsync();
        _rig.Retire("shop.1");
        var drain = _rig.Proxy.Pools.DrainAsync(default);
        _time.Advance(BackendPools.DrainTimeout);
        await drain;
        finish.SetResult();
        Assert.Equal("slow", await response);
    }

    [Fact]
    public async Task Ports_are_open_only_while_there_is_a_site_and_a_taken_one_is_tried_again()
    {
        await using var rig = new ProxyRig(_time);
        using var other = new TcpListener(rig.Host.Address, HttpPort);
        other.Start();
        using var stop = new CancellationTokenSource();
        var proxy = new NodeProxy(rig.Host, TimeProvider.System, NullLogger.Instance);
        var running = proxy.RunAsync(stop.Token);
        proxy.Configure(ConfigurationOf(SiteOf("shop", "shop.test")));
        await UntilAsync(() => IsOpen(HttpsPort));
        other.Stop();
        await UntilAsync(() => IsOpen(HttpPort));
        proxy.Configure(ProxyConfiguration.Empty);
        await UntilAsync(() => !IsOpen(HttpPort) && !IsOpen(HttpsPort));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        bool IsOpen(int port) =>
            System
                .Net.NetworkInformation.IPGlobalProperties.GetIPGlobalProperties()
                .GetActiveTcpListeners()
                .Contains(new IPEndPoint(rig.Host.Address, port));
    }

    private async Task<(Task<string> Response, TaskCompletionSource Finish)> StartSlowRequestAsync()
    {
        var (arrived, finish) = (new TaskCompletionSource(), new TaskCompletionSource());
        await _rig.StartTaskAsync("shop.1", async context =>
        {
            arrived.SetResult();
            await finish.Task;
            await context.Response.WriteAsync("slow");
        });
        var response = _rig.Client.GetStringAsync(Url);
        await arrived.Task;
        return (response, finish);
    }

    /// <summary>A clock that tells whether somebody has begun to wait.</summary>
    private sealed class TimerCount : FakeTimeProvider
    {
        private int _timers;

        internal int Timers => Volatile.Read(ref _timers);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            Interlocked.Increment(ref _timers);
            return timer;
        }
    }
}

using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Swarm.Model;
using Swarm.Rpc.Images;

namespace Swarm.Proxy.Tests;

/// <summary>A proxy and the tasks of its sites. Each has a loopback address of its own, so all can use fixed ports.</summary>
internal sealed class ProxyRig : IAsyncDisposable
{
    internal const int HttpPort = 18080,
        HttpsPort = 18443,
        TaskPort = 18000;

    private static int _addresses;

    private readonly Dictionary<string, WebApplication> _tasks = [];
    private NetworkTable _ingress = new()
    {
        Network = new Network { Id = "ingress", Ingress = true },
    };
    private volatile ImmutableDictionary<string, NetworkTable> _tables = ImmutableDictionary<string, NetworkTable>.Empty;

    internal ProxyRig(TimeProvider time, IUpdateHooks? hooks = null, long memory = 1L << 30)
    {
        Host = new ProxyHost(() => _tables, _ => { }, new ProxyTraffic())
        {
            Address = NextAddress(),
            Hooks = hooks,
            Conditions = new(time),
            Share = new(maxConnections: 10_000, memory),
        };
        Proxy = new RunningProxy(Host, time, Log);
        Client = new HttpClient(Handler());
    }

    internal LogLines Log { get; } = new();

    internal ProxyHost Host { get; }

    internal RunningProxy Proxy { get; }

    /// <summary>Reaches the proxy under every host name, and accepts every certificate.</summary>
    internal HttpClient Client { get; }

    /// <summary>The certificates that the proxy presented last, its own first.</summary>
    internal List<X509Certificate2> Presented { get; private set; } = [];

    internal static IPAddress NextAddress()
    {
        var number = Interlocked.Increment(ref _addresses);
        return new IPAddress([127, (byte)(1 + (Environment.ProcessId % 200)), (byte)(number / 250), (byte)(1 + (number % 250))]);
    }

    /// <param name="labels">NAME=VALUE, without the prefix "swarm.http.".</param>
    internal static ServiceSpec SpecOf(string name, string addresses, params string[] labels) =>
        new()
        {
            Annotations = new Annotations
            {
                Name = name,
                Labels = labels
                    .Select(label => label.Split('='))
                    .ToImmutableSortedDictionary(parts => $"{SiteLabels.Name}.{parts[0]}", parts => parts[1], StringComparer.Ordinal)
                    .Add(SiteLabels.Name, addresses)
                    .Add(SiteLabels.Port, $"{TaskPort}"),
            },
        };

    internal static Site SiteOf(string name, string addresses, params string[] labels) =>
        SiteLabels.Parse(SpecOf(name, addresses, labels))! with
        {
            ServiceId = name,
        };

    internal static ProxyConfiguration ConfigurationOf(params Site[] sites) =>
        new()
        {
            HttpPort = HttpPort,
            HttpsPort = HttpsPort,
            Sites = [.. sites],
        };

    internal static async Task UntilAsync(Func<bool> condition, Func<string>? describe = null)
    {
        for (var started = TimeProvider.System.GetTimestamp(); !condition(); await Task.Delay(10))
        {
            Assert.True(TimeProvider.System.GetElapsedTime(started) < TimeSpan.FromMinutes(1), $"timed out: {describe?.Invoke()}");
        }
    }

    /// <param name="from">The client's own address.</param>
    internal SocketsHttpHandler Handler(IPAddress? from = null) =>
        new()
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            SslOptions = { RemoteCertificateValidationCallback = (_, own, chain, _) => Remember(own!, chain!) },
            ConnectCallback = async (context, _) =>
                await ConnectAsync(context.DnsEndPoint.Port is 80 or HttpPort ? HttpPort : HttpsPort, from),
        };

    internal async Task<NetworkStream> ConnectAsync(int port, IPAddress? from = null)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Bind(new IPEndPoint(from ?? IPAddress.Loopback, 0));
        await socket.ConnectAsync(Host.Address, port);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>Sends a request that no client library has changed, and returns the whole response.</summary>
    internal async Task<string> SendVerbatimAsync(string method, string target)
    {
        await using var stream = await ConnectAsync(HttpPort);
        await stream.WriteAsync(Encoding.Latin1.GetBytes($"{method} {target} HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n\r\n"));
        return await new StreamReader(stream, Encoding.Latin1).ReadToEndAsync();
    }

    internal Task ServeAsync(params Site[] sites) => ApplyAsync(ConfigurationOf(sites));

    internal async Task ApplyAsync(ProxyConfiguration configuration) => Assert.True(await Proxy.TryApplyAsync(configuration, default));

    /// <summary>Starts a task and adds it to the ingress network.</summary>
    /// <param name="task">SERVICE.NUMBER. Without <paramref name="respond"/>, it is also the response.</param>
    internal async Task StartTaskAsync(
        string task,
        RequestDelegate? respond = null,
        HttpProtocols protocols = HttpProtocols.Http1,
        bool isTls = false
    )
    {
        var address = NextAddress();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrel()
            .ConfigureKestrel(kestrel =>
            {
                (kestrel.Limits.MaxRequestBodySize, kestrel.Limits.MinRequestBodyDataRate) = (null, null);
                kestrel.Listen(address, TaskPort, listen =>
                {
                    listen.Protocols = protocols;
                    if (isTls)
                    {
                        var pem = Certificates.Pem(task, "localhost", DateTimeOffset.UnixEpoch);
                        listen.UseHttps(X509Certificate2.CreateFromPem(pem, pem));
                    }
                });
            });
        var server = _tasks[task] = builder.Build();
        server.UseWebSockets().Run(respond ?? (context => context.Response.WriteAsync(task)));
        await server.StartAsync();
        AddEndpoint(task, address);
    }

    internal void AddEndpoint(string task, IPAddress address) =>
        Set(
            task,
            new NetworkEndpoint
            {
                ServiceId = task.Split('.')[0],
                NodeId = task,
                Addresses = [$"{address}/8"],
                IsServing = true,
            }
        );

    /// <summary>Gives the node of a task an address on the nodes' network.</summary>
    internal void Locate(string task, string address)
    {
        _ingress = _ingress with { Peers = _ingress.Peers.SetItem(task, new NetworkPeer { Address = address }) };
        _tables = _tables.SetItem("ingress", _ingress);
    }

    internal void Route(string task, TaskRoute route) => Set(task, _ingress.Endpoints[task] with { Route = route });

    /// <summary>Marks a task as no longer serving, as the leader does before the task stops.</summary>
    internal void Retire(string task) => Set(task, _ingress.Endpoints[task] with { IsServing = false });

    /// <summary>Gives up a task whose node is down, and tells the proxy as the agent does.</summary>
    internal void Replace(string task, bool keepsConnections = false)
    {
        Set(task, _ingress.Endpoints[task] with { IsServing = false, IsReplaced = true, KeepsConnections = keepsConnections });
        Proxy.Pools.Refresh();
    }

    /// <summary>Ends a task's server, and leaves it in the ingress network.</summary>
    internal Task KillAsync(string task) => _tasks[task].StopAsync(new CancellationToken(canceled: true));

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Proxy.DisposeAsync();
        foreach (var (task, server) in _tasks)
        {
            await KillAsync(task);
            await server.DisposeAsync();
        }
    }

    private void Set(string task, NetworkEndpoint endpoint)
    {
        _ingress = _ingress with { Endpoints = _ingress.Endpoints.SetItem(task, endpoint) };
        _tables = _tables.SetItem("ingress", _ingress);
    }

    private bool Remember(X509Certificate own, X509Chain chain)
    {
        Presented = [.. chain.ChainPolicy.ExtraStore.Prepend(own).Distinct().Select(one => new X509Certificate2(one))];
        return true;
    }
}

using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Linux;
using Swarm.Networking.Bridge;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Tests;

/// <summary>A host with a default bridge, linked to another machine. Both are network namespaces of one test.</summary>
public sealed class Topology : IAsyncDisposable
{
    public const string HostAddress = "192.0.2.1",
        SecondHostAddress = "192.0.2.11",
        OutsideAddress = "192.0.2.2";

    private readonly Namespaces _namespaces = new();
    private readonly List<Process> _processes = [];

    private int _starts;

    private Topology()
    {
        Requires.Root();
        Requires.Programs("socat", "ping");
        Host = _namespaces.Add("host");
        Outside = _namespaces.Add("outside");
        using var host = RouteSocket.In(Host);
        using var outside = RouteSocket.In(Outside);
        host.AddVeth(new VethPair("up0", 0, 0, "up0", null), Outside);
        host.SetUp("lo");
        outside.SetUp("lo");
        outside.SetUp("up0");
        host.AddAddress("up0", IPAddress.Parse(HostAddress), 24);
        host.AddAddress("up0", IPAddress.Parse(SecondHostAddress), 24);
        outside.AddAddress("up0", IPAddress.Parse(OutsideAddress), 24);
        Options = new BridgeOptions(Path.Combine(_namespaces.Folder, "run"), "node-1");
    }

    public NetworkNamespace Host { get; }

    public NetworkNamespace Outside { get; }

    public BridgeOptions Options { get; set; }

    public BridgeNetworks Bridge { get; private set; } = null!;

    public static async Task<Topology> StartAsync(Func<BridgeOptions, BridgeOptions>? configure = null)
    {
        var topology = new Topology();
        try
        {
            topology.Options = configure?.Invoke(topology.Options) ?? topology.Options;
            await topology.RestartAsync();
            return topology;
        }
        catch
        {
            await topology.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops the networks, which leaves containers connected, and starts them again.</summary>
    public async Task RestartAsync()
    {
        await StopAsync();
        Bridge = await BridgeNetworks.StartAsync(
            Options,
            Host,
            TimeProvider.System,
            new Random(++_starts),
            NullLoggerFactory.Instance,
            default
        );
    }

    public async Task StopAsync()
    {
        if (Bridge is not null)
        {
            await Bridge.DisposeAsync();
        }
    }

    public NetworkNamespace Open(string containerId) => NetworkNamespace.Open(Bridge.NamespacePath(containerId));

    /// <summary>
    /// Starts a server that answers each connection with its name and the client's address. It listens when this
    /// returns.
    /// </summary>
    public void Serve(NetworkNamespace ns, int port, string name) => Listen(ns, $"TCP-LISTEN:{port},fork,reuseaddr", name);

    /// <inheritdoc cref="Serve(NetworkNamespace, int, string)"/>
    public void Serve6(NetworkNamespace ns, int port, string name) => Listen(ns, $"TCP6-LISTEN:{port},fork,reuseaddr,ipv6only=1", name);

    private void Listen(NetworkNamespace ns, string listen, string name)
    {
        var process = ns.Start(
            new ProcessStartInfo("socat", ["-d", "-d", listen, $"SYSTEM:echo {name} $SOCAT_PEERADDR"]) { RedirectStandardError = true }
        );
        _processes.Add(process);
        while (process.StandardError.ReadLine() is { } line)
        {
            if (line.Contains("listening on"))
            {
                _ = process.StandardError.ReadToEndAsync(); // keeps its pipe from filling
                return;
            }
        }

        throw new InvalidOperationException($"socat {name} ended");
    }

    public void Serve(string containerId, int port)
    {
        using var ns = Open(containerId);
        Serve(ns, port, containerId);
    }

    /// <summary>Returns a server's answer, or an empty text if the connection fails within two seconds.</summary>
    public static string Ask(NetworkNamespace from, string address, int port)
    {
        using var process = from.Start(
            new ProcessStartInfo("socat", ["-u", $"TCP:{address}:{port},connect-timeout=2", "-"])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        );
        var text = process.StandardOutput.ReadToEnd().Trim();
        process.WaitForExit();
        return text;
    }

    public string Ask(string containerId, string address, int port)
    {
        using var ns = Open(containerId);
        return Ask(ns, address, port);
    }

    public string Nft(params string[] arguments)
    {
        using var process = Host.Start(new ProcessStartInfo("nft", arguments) { RedirectStandardOutput = true });
        var text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return text;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        }

        _namespaces.Dispose();
    }
}

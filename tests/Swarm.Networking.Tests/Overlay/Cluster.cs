using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Bridge;
using Swarm.Networking.Netlink;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Tests.Overlay;

/// <summary>
/// Nodes of a cluster and a client machine on one switch, all as network namespaces of one test. <see
/// cref="TableMaker"/> replaces the managers.
/// </summary>
public sealed class Cluster : IAsyncDisposable
{
    public const string ClientAddress = "192.0.2.100",
        ClientAddress6 = "2001:db8::100";

    private readonly Namespaces _namespaces = new();
    private readonly List<Process> _processes = [];
    private readonly Dictionary<string, BridgeNetworks> _daemons = [];
    private int _starts;

    private Cluster(int hosts)
    {
        Requires.Root();
        Requires.Programs("socat", "ping");
        var wires = _namespaces.Add("wires");
        using var route = RouteSocket.In(wires);
        route.AddBridge("switch");
        route.SetUp("switch");
        Client = Plug("client", ClientAddress, ClientAddress6);
        for (var number = 1; number <= hosts; number++)
        {
            Hosts[$"h{number}"] = Plug($"h{number}", $"192.0.2.{number}", $"2001:db8::{number}");
        }

        NetworkNamespace Plug(string name, string address, string address6)
        {
            var ns = _namespaces.Add(name);
            route.AddVeth(new VethPair(name, route.FindLink("switch")!.Index, 0, "up0", null), ns);
            using var inside = RouteSocket.In(ns);
            inside.SetUp("lo");
            inside.SetUp("up0");
            inside.AddAddress("up0", IPAddress.Parse(address), 24);
            inside.AddAddress("up0", IPAddress.Parse(address6), 64);
            return ns;
        }
    }

    public NetworkNamespace Client { get; }

    public SortedDictionary<string, NetworkNamespace> Hosts { get; } = [];

    public TableMaker Tables { get; } = new();

    /// <summary>The clock of the nodes' conditions, which appear and expire only when a test advances it.</summary>
    public FakeTimeProvider ConditionTime { get; } = new();

    /// <summary>The conditions of each host's running daemon.</summary>
    public Dictionary<string, ConditionBoard> Conditions { get; } = [];

    /// <param name="prepare">Changes the tables before any node gets them.</param>
    public static async Task<Cluster> StartAsync(int hosts, Action<TableMaker>? prepare = null)
    {
        var cluster = new Cluster(hosts);
        try
        {
            prepare?.Invoke(cluster.Tables);
            foreach (var host in cluster.Hosts.Keys)
            {
                cluster.Tables.AddNode(host);
                await cluster.RestartAsync(host);
            }

            await cluster.ApplyAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public BridgeNetworks Daemon(string host) => _daemons[host];

    public string RunFolder(string host) => Path.Combine(_namespaces.Folder, "run-" + host);

    /// <summary>Restarts a daemon. Its containers stay connected.</summary>
    /// <param name="between">Runs while the daemon is stopped.</param>
    public async Task RestartAsync(string host, Action? between = null)
    {
        if (_daemons.Remove(host, out var before))
        {
            await before.DisposeAsync();
        }

        between?.Invoke();
        Conditions[host] = new ConditionBoard(ConditionTime);
        _daemons[host] = await BridgeNetworks.StartAsync(
            new BridgeOptions(RunFolder(host), host) { Conditions = Conditions[host] },
            Hosts[host],
            TimeProvider.System,
            new Random(++_starts),
            NullLoggerFactory.Instance,
            default
        );
    }

    /// <summary>Applies the current tables on every node.</summary>
    public async Task ApplyAsync()
    {
        foreach (var host in _daemons.Keys)
        {
            await ApplyAsync(host);
        }
    }

    public Task ApplyAsync(string host) => _daemons[host].ApplyAsync(host, Tables.Now(), default);

    /// <summary>
    /// Adds a task to the tables and attaches its container to the app network, and to the ingress network if its
    /// service publishes ports.
    /// </summary>
    public async Task RunAsync(string host, string task, string service = "", bool serves = true)
    {
        Tables.AddTask(host, task, service, serves);
        await ApplyAsync();
        await AttachAsync(host, task);
    }

    /// <summary>Attaches the container of a task that the tables have.</summary>
    public Task AttachAsync(string host, string task) =>
        _daemons[host]
            .AttachAsync(
                new SandboxRequest(
                    task,
                    task,
                    [
                        .. Tables
                            .EndpointsOf(task)
                            .Select(endpoint => new EndpointRequest(endpoint.NetworkId)
                            {
                                Address = endpoint.Addresses.FirstOrDefault(address => !address.ToString().Contains(':')),
                                Address6 = endpoint.Addresses.FirstOrDefault(address => address.ToString().Contains(':')),
                            }),
                    ],
                    []
                ),
                default
            );

    public NetworkNamespace Open(string host, string container) => NetworkNamespace.Open(_daemons[host].NamespacePath(container));

    /// <summary>
    /// Starts a server in a container. It sends its name and the client's address, and keeps the connection open.
    /// </summary>
    public void Serve(string host, string container, int port)
    {
        using var ns = Open(host, container);
        Start(ns, $"TCP-LISTEN:{port},fork,reuseaddr", $"SYSTEM:echo {container} $SOCAT_PEERADDR; cat");
        Start(ns, $"TCP6-LISTEN:{port},fork,reuseaddr,ipv6only=1", $"SYSTEM:echo {container} $SOCAT_PEERADDR; cat");
    }

    public void ServeDatagrams(string host, string container, int port)
    {
        using var ns = Open(host, container);
        // The command must read the question: if it ends earlier, socat drops the answer.
        Start(ns, $"UDP-LISTEN:{port},fork,reuseaddr", $"SYSTEM:read question; echo {container} $SOCAT_PEERADDR");
        Start(ns, $"UDP6-LISTEN:{port},fork,reuseaddr,ipv6only=1", $"SYSTEM:read question; echo {container} $SOCAT_PEERADDR");
        while (Shell(ns, $"ss -Hlun 'sport = :{port}'").Split('\n', StringSplitOptions.RemoveEmptyEntries).Length < 2)
        {
            Assert.False(_processes[^1].HasExited); // socat reports that it listens before it does
        }
    }

    /// <summary>Opens a connection that stays open.</summary>
    public Process Hold(string host, string container, string address, int port)
    {
        using var ns = Open(host, container);
        var process = ns.Start(
            new ProcessStartInfo("socat", ["-", $"TCP:{address}:{port},connect-timeout=2"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        );
        _processes.Add(process);
        return process;
    }

    /// <summary>Returns the first line of a server's answer, or an empty text if it does not answer.</summary>
    public string Ask(string host, string container, string address, int port)
    {
        using var ns = Open(host, container);
        return Ask(ns, address, port);
    }

    public static string Ask(NetworkNamespace from, string address, int port) =>
        Run(from, $"TCP:{(address.Contains(':') ? $"[{address}]" : address)}:{port},connect-timeout=2");

    public static string AskByDatagram(NetworkNamespace from, string address, int port) =>
        Run(from, $"UDP:{(address.Contains(':') ? $"[{address}]" : address)}:{port}");

    public static string Shell(NetworkNamespace ns, string command)
    {
        using var process = ns.Start(new ProcessStartInfo("/bin/sh", ["-c", command + " 2>&1"]) { RedirectStandardOutput = true });
        var text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return text;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var daemon in _daemons.Values)
        {
            await daemon.DisposeAsync();
        }

        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        }

        _namespaces.Dispose();
    }

    private void Start(NetworkNamespace ns, string listen, string answer)
    {
        // Without -t, the command has only half a second to respond to a client that has closed its sending half.
        var process = ns.Start(new ProcessStartInfo("socat", ["-d", "-d", "-t30", listen, answer]) { RedirectStandardError = true });
        _processes.Add(process);
        while (process.StandardError.ReadLine() is { } line)
        {
            if (line.Contains("listening on"))
            {
                _ = process.StandardError.ReadToEndAsync(); // keeps its pipe from filling
                return;
            }
        }

        throw new InvalidOperationException($"socat {listen} ended");
    }

    private static string Run(NetworkNamespace from, string address)
    {
        using var process = from.Start(
            new ProcessStartInfo("/bin/sh", ["-c", $"echo | timeout 4 socat -t2 -T2 - {address}"])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        );
        var text = process.StandardOutput.ReadToEnd().Trim();
        process.WaitForExit();
        return text.Split('\n')[0];
    }
}

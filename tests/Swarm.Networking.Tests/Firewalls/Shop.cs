using System.Diagnostics;
using Swarm.Linux;
using Swarm.Networking.Tests.Overlay;

namespace Swarm.Networking.Tests.Firewalls;

/// <summary>Two nodes with a service that publishes a port. Its task runs on the second one, and clients call the first.</summary>
public static class Shop
{
    public const int Port = 8080;
    public const string Node = "192.0.2.1",
        Node6 = "2001:db8::1";

    public static readonly Model.PortConfig Published = new() { TargetPort = 80, PublishedPort = Port };

    public static async Task<Cluster> StartAsync()
    {
        var net = await Cluster.StartAsync(hosts: 2, tables => tables.WidenIngress());
        net.Tables.AddService("web", Published, Published with { Protocol = Model.PortProtocol.Udp });
        await net.RunAsync("h2", "web-1", "web");
        net.Serve("h2", "web-1", 80);
        return net;
    }

    /// <summary>Runs a command that must succeed.</summary>
    public static void Must(NetworkNamespace ns, string command) =>
        Assert.Equal("done", Cluster.Shell(ns, $"({command}) 2>&1 && echo done").Trim());

    /// <summary>Opens a connection to a server of <see cref="Cluster.Serve"/>, and reads its greeting.</summary>
    public static async Task<Process> ConnectAsync(NetworkNamespace from, string address, int port)
    {
        var client = from.Start(
            new ProcessStartInfo("timeout", ["60", "socat", "-", $"TCP:{address}:{port},connect-timeout=5"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        );
        Assert.StartsWith("web-1", await client.StandardOutput.ReadLineAsync());
        return client;
    }

    /// <summary>Sends a line of many segments, and expects it back.</summary>
    public static async Task EchoAsync(Process client)
    {
        var line = new string('x', 20_000);
        await client.StandardInput.WriteLineAsync(line);
        Assert.Equal(line, await client.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(30)));
    }
}

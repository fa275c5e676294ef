using System.Net;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks.Traffic;

/// <summary>Runs wireguard-go on m1 and w1. Its sockets for `wg` are named by the links, in one directory of the machine.</summary>
internal sealed class WireGuard(LabApi lab, string folder) : IDisposable
{
    private static readonly string Link = $"wg{Environment.ProcessId}";

    private readonly PeerProcess _client = new(lab, folder, $"wireguard-go -f {Link}m1"),
        _server = new(lab, folder, $"wireguard-go -f {Link}w1", node: "w1");

    /// <summary>Returns the address of the server on w1.</summary>
    public async Task<IPEndPoint> ConnectAsync()
    {
        await Bench.ShellAsync(
            lab,
            "bash",
            folder,
            "umask 077; for node in m1 w1; do wg genkey | tee $node.key | wg pubkey >$node.pub; done"
        );
        await ConfigureAsync("m1", "192.0.2.1", peer: "w1");
        await ConfigureAsync("w1", "192.0.2.2", peer: "m1");
        return new IPEndPoint(IPAddress.Parse("192.0.2.2"), NetworkPath.Port);
    }

    public void Dispose()
    {
        _client.Dispose();
        _server.Dispose();
        File.Delete($"/run/wireguard/{Link}m1.sock");
        File.Delete($"/run/wireguard/{Link}w1.sock");
    }

    private Task<double> ConfigureAsync(string node, string address, string peer) =>
        Bench.ShellAsync(
            lab,
            "bash",
            folder,
            $"""
            timeout 10 sh -c 'until [ -S /run/wireguard/{Link}{node}.sock ]; do sleep 0.05; done'
            wg set {Link}{node} listen-port 51820 private-key {node}.key \
                peer "$(<{peer}.pub)" allowed-ips 192.0.2.0/24 endpoint {lab.Address(peer)}:51820
            {PeerProcess.In(lab, node)} sh -c 'ip address add {address}/24 dev {Link}{node} && ip link set {Link}{node} up'
            """
        );
}

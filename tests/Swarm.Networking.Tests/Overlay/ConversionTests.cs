using System.Diagnostics;
using static Swarm.Networking.Tests.Firewalls.Shop;

namespace Swarm.Networking.Tests.Overlay;

/// <summary>Networks whose encryption begins and ends while they are in use.</summary>
public sealed class ConversionTests : IAsyncLifetime
{
    private Cluster _net = null!;

    public async ValueTask InitializeAsync() => _net = await StartAsync();

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Open_connections_survive_both_changes_and_are_unreadable_in_between()
    {
        Must(_net.Hosts["h1"], "ip route add default via 192.0.2.100 && ip route add default via 2001:db8::100");
        await _net.RunAsync("h1", "client");
        using var container = _net.Open("h1", "client");
        Process[] clients =
        [
            await ConnectAsync(_net.Client, Node, Port),
            await ConnectAsync(_net.Hosts["h1"], "127.0.0.1", Port),
            await ConnectAsync(_net.Client, $"[{Node6}]", Port),
            await ConnectAsync(
                container,
                _net.Tables.EndpointsOf("web-1").First(one => one.NetworkId == TableMaker.App).Addresses.First().ToString(),
                80
            ),
        ];
        using var tap = new WireTap(_net.Hosts["h2"]);

        foreach (var isEncrypted in (bool[])[false, true, false, true])
        {
            SetEncryption(isEncrypted);
            await _net.ApplyAsync();
            tap.Take();
            foreach (var client in clients)
            {
                await EchoAsync(client);
            }

            var between = WireTap.Datagrams(tap.Take(), isEncrypted ? 4790 : 4789);
            Assert.NotEmpty(between);
            Assert.Equal(!isEncrypted, between.Exists(datagram => datagram.AsSpan().IndexOf("xxxxxxxxxxxxxxxx"u8) >= 0));
            Assert.Equal(isEncrypted, Cluster.Shell(_net.Hosts["h2"], "ss -Hlun 'sport = :4790'").Length > 0);
            Assert.Empty(await _net.Daemon("h1").FaultsAsync(TableMaker.App, default));
        }

        Array.ForEach(clients, client => client.StandardInput.Close());
    }

    [Fact]
    public async Task Trial_names_the_node_that_a_firewall_with_states_keeps_out()
    {
        Assert.Equal(
            [
                [],
                [],
            ],
            await TryAsync()
        );

        Must(
            _net.Hosts["h2"],
            "nft 'add table inet owner; add chain inet owner input { type filter hook input priority 0; policy drop; "
                + "ct state established accept; }'"
        );

        Assert.Equal(
            [
                [],
                ["h1"],
            ],
            await TryAsync()
        );
        Assert.Empty(Cluster.Shell(_net.Hosts["h2"], "ss -Hlun 'sport = :4790'"));
    }

    [Fact]
    public async Task Trial_fails_if_a_network_would_be_too_small_for_IPv6()
    {
        Must(_net.Hosts["h2"], "ip link set up0 mtu 1400");

        var fault = await Assert.ThrowsAsync<NetworkFault>(TryAsync);

        Assert.Contains("would fail: IPv6 needs an MTU of 1280", fault.Message);
    }

    private Task<List<string>[]> TryAsync()
    {
        var nodes = _net.Tables.Now()[TableMaker.Ingress];
        return Task.WhenAll(_net.Hosts.Keys.Select(host => _net.Daemon(host).TryEncryptionAsync(host, nodes, default)));
    }

    private void SetEncryption(bool isOn)
    {
        foreach (var network in (string[])[TableMaker.App, TableMaker.Ingress])
        {
            _net.Tables.Change(network, table => table with { Keys = null });
            if (isOn)
            {
                _net.Tables.Encrypt(network);
            }
        }

        foreach (var host in _net.Hosts.Keys)
        {
            _net.Tables.ChangeNode(host, peer =>
                peer with
                {
                    Address = isOn ? "" : peer.Underlay,
                    SealedAddress = isOn ? peer.Underlay : "",
                }
            );
        }
    }
}

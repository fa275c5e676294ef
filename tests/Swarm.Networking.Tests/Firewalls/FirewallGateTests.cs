using System.Net;
using Swarm.Linux;
using Swarm.Networking.Ports;
using Swarm.Networking.Tests.Overlay;
using static Swarm.Networking.Tests.Firewalls.Shop;

namespace Swarm.Networking.Tests.Firewalls;

/// <summary>Published ports on a host whose owner drops incoming connections by default.</summary>
public sealed class FirewallGateTests : IAsyncLifetime
{
    private const string Policy =
        "add table inet owner; add chain inet owner input { type filter hook input priority 0; policy drop; "
        + "ct state established,related accept; iifname lo accept; meta l4proto icmpv6 accept; udp dport 4789 accept; }";

    private Cluster _net = null!;

    private NetworkNamespace Host => _net.Hosts["h1"];

    public async ValueTask InitializeAsync()
    {
        _net = await StartAsync();
        Must(Host, $"nft '{Policy}' && sysctl -qw net.ipv4.conf.all.rp_filter=1");
        await GuardAsync();
    }

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Rules_of_the_owner_decide_by_port_source_and_link()
    {
        Assert.Equal((false, false), await AnswersAsync());
        Assert.StartsWith("web-1", Cluster.Ask(Host, "127.0.0.1", Port));
        await _net.RunAsync("h1", "inside");
        Assert.StartsWith("web-1", _net.Ask("h1", "inside", Node, Port));

        Allow("ip saddr 192.0.2.2 tcp dport 8080 accept");
        Allow("iifname tailscale0 accept");
        Allow("ip6 saddr 2001:db8::100 tcp dport 8080 accept");
        Assert.Equal((false, true), await AnswersAsync());
        Assert.StartsWith("web-1", Cluster.Ask(_net.Hosts["h2"], Node, Port));

        Allow("iifname up0 tcp dport 8080 accept");
        Assert.Equal($"web-1 {Cluster.ClientAddress}", Cluster.Ask(_net.Client, Node, Port));
        using var client = await ConnectAsync(_net.Client, Node, Port);
        await _net.RestartAsync("h1");
        await EchoAsync(client);
        client.StandardInput.Close();
    }

    [Fact]
    public async Task Port_of_an_earlier_version_and_a_limited_one_pass_the_firewall()
    {
        _net.Tables.ChangeService("web", web => web with { GuardedPorts = [] });
        await _net.ApplyAsync();
        Assert.Equal((true, true), await AnswersAsync());

        _net.Tables.ChangeService("web", web => web with { Ports = [], LimitedPorts = web.Ports, AllowedClients = ["0.0.0.0/0"] });
        await _net.ApplyAsync();
        Assert.Equal((true, false), await AnswersAsync());
    }

    [Fact]
    public async Task Port_stays_closed_through_a_reload_of_a_saved_ruleset_and_a_restart()
    {
        var saved = Path.Combine(_net.RunFolder("h1"), "saved.nft");
        Must(Host, $"nft list ruleset >{saved} && unshare --net nft -f {saved}");

        Must(Host, $"nft 'flush ruleset; {Policy}'");
        await Waiting.UntilAsync("the port is published again", () => Cluster.Ask(Host, "127.0.0.1", Port).StartsWith("web-1"));
        Assert.Equal((false, false), await AnswersAsync());

        await _net.RestartAsync("h1", between: () => Must(Host, $"nft 'flush ruleset; {Policy}'"));
        Assert.Equal((false, false), await AnswersAsync());
        Allow("tcp dport 8080 accept");
        Assert.Equal((true, true), await AnswersAsync());
    }

    [Fact]
    public async Task Firewall_that_starts_later_closes_the_port_and_is_described()
    {
        var other = _net.Hosts["h2"];
        Assert.DoesNotContain("gate", Cluster.Shell(other, "nft list tables"));

        Must(other, $"nft '{Policy.Replace("owner", "swarm_firewall").Replace("policy drop;", "").Replace("}", "counter drop; }")}'");

        await Waiting.UntilAsync("the node describes it", () => _net.Daemon("h2").OtherFirewalls.Incoming is not null);
        Assert.Equal("", Cluster.Ask(_net.Client, "192.0.2.2", Port));
        Must(other, _net.Daemon("h2").OtherFirewalls.Incoming!.Opening([("8080/tcp", "")]));
        Assert.StartsWith("web-1", Cluster.Ask(_net.Client, "192.0.2.2", Port));
    }

    [Fact]
    public async Task Node_whose_owner_switches_IPv6_off_still_restores_its_rules_and_restarts()
    {
        Must(
            Host,
            "sysctl -qw net.ipv6.conf.all.disable_ipv6=1 && ip link delete $(ip -o link | grep -om1 'sg[0-9a-f]\\{12\\}' | head -n 1)"
        );
        Allow("tcp dport 8080 accept");
        await Waiting.UntilAsync("the link is back", () => Cluster.Shell(Host, "ip route show table local").Contains("169.254.255."));
        Must(Host, "sysctl -qw net.ipv6.conf.all.disable_ipv6=1");

        await _net.RestartAsync("h1");

        _net.ConditionTime.Advance(TimeSpan.FromMinutes(1));
        Assert.DoesNotContain(_net.Conditions["h1"].Current, condition => condition.Topic == "firewall gate");
    }

    [Fact]
    public async Task Ports_of_containers_are_guarded_at_their_own_addresses_only()
    {
        PortMapping[] ports = [new("tcp", 80, null, 9001), new("tcp", 80, IPAddress.Parse(Node), 9002)];
        await _net.Daemon("h1").AttachAsync("db", "db", [.. ports.Select(port => port with { IsGuarded = true })], default);
        _net.Serve("h1", "db", 80);
        await _net.RestartAsync("h1");
        Assert.Equal(["", ""], await Task.WhenAll(ports.Select(port => Task.Run(() => Cluster.Ask(_net.Client, Node, port.HostPort)))));

        Allow("tcp dport 9001-9002 accept");
        Assert.All(ports, port => Assert.Equal($"db {Cluster.ClientAddress}", Cluster.Ask(_net.Client, Node, port.HostPort)));

        await _net.Daemon("h1").DetachAsync("db", default);
        Assert.DoesNotContain("900", Cluster.Shell(Host, "nft list table ip swarm_gate_swarm0 | grep 'tcp \\. '"));
    }

    [Fact]
    public void First_datagram_passes_even_if_it_needs_fragments()
    {
        _net.ServeDatagrams("h2", "web-1", 80);
        const string ask = $"printf '%03000d\\n' 0 | socat -t2 - UDP:{Node}:8080";
        Assert.Equal("", Cluster.Shell(_net.Client, ask));

        Allow("udp dport 8080 accept");

        Assert.Equal($"web-1 {Cluster.ClientAddress}\n", Cluster.Shell(_net.Client, ask));
    }

    private Task GuardAsync()
    {
        _net.Tables.ChangeService("web", web => web with { GuardedPorts = web.Ports });
        return _net.ApplyAsync();
    }

    private void Allow(string rule) => Must(Host, $"nft add rule inet owner input {rule}");

    private async Task<(bool IPv4, bool IPv6)> AnswersAsync()
    {
        var answers = await Task.WhenAll(((string[])[Node, Node6]).Select(node => Task.Run(() => Cluster.Ask(_net.Client, node, Port))));
        return (answers[0].StartsWith("web-1"), answers[1].StartsWith("web-1"));
    }
}

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Tests.Dns;

/// <summary>Queries of a container to its name server at 127.0.0.11.</summary>
public sealed class NameServerTests : IAsyncLifetime
{
    private Topology _net = null!;

    public async ValueTask InitializeAsync()
    {
        _net = await Topology.StartAsync();
        await _net.Bridge.CreateAsync(Ask.For("one").With("10.50.0.0/24"), default);
        await _net.Bridge.CreateAsync(Ask.For("two").With("10.51.0.0/24").With("fd51::/64") with { EnableIPv6 = true }, default);
        await _net.Bridge.CreateAsync(Ask.For("closed").With("10.52.0.0/24") with { Internal = true }, default);
    }

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Containers_on_one_network_resolve_each_other_ignoring_case()
    {
        await _net.Bridge.AttachToAsync("web", "one");
        await _net.Bridge.AttachToAsync("asker", "one");
        Assert.Equal(["10.50.0.2"], await AskAsync("asker", "web"));
        Assert.Equal(["10.50.0.2"], await AskAsync("asker", "WEB"));
        Assert.Equal(["10.50.0.2"], await AskAsync("asker", "web.one"));
        Assert.Equal(["10.50.0.3"], await AskAsync("asker", "asker"));
    }

    [Fact]
    public async Task Names_of_a_network_resolve_only_while_connected_to_it()
    {
        await _net.Bridge.AttachToAsync("web", "one");
        await _net.Bridge.AttachToAsync("asker", "two");
        Assert.Equal("SERVFAIL", Assert.Single(await AskAsync("asker", "web")));
        await _net.Bridge.ConnectAsync("asker", new EndpointRequest("one"), default);
        Assert.Equal(["10.50.0.2"], await AskAsync("asker", "web"));
        await _net.Bridge.DisconnectAsync("asker", _net.Bridge.Records.Values.Single(network => network.Name == "one").Id, default);
        Assert.Equal("SERVFAIL", Assert.Single(await AskAsync("asker", "web")));
    }

    [Fact]
    public async Task Shared_alias_has_all_addresses_and_a_link_resolves_only_for_its_owner()
    {
        foreach (var id in (string[])["web1", "web2"])
        {
            await _net.Bridge.AttachAsync(new SandboxRequest(id, id, [new EndpointRequest("one") { Names = [id, "web"] }], []), default);
        }

        var links = System.Collections.Immutable.ImmutableSortedDictionary<string, string>.Empty.Add("db", "web1");
        await _net.Bridge.AttachAsync(new SandboxRequest("asker", "asker", [new EndpointRequest("one") { Links = links }], []), default);
        Assert.Equal(["10.50.0.2", "10.50.0.3"], (await AskAsync("asker", "web")).Order());
        Assert.Equal(["10.50.0.2"], await AskAsync("asker", "db"));
        Assert.Equal("SERVFAIL", Assert.Single(await AskAsync("web1", "db")));
    }

    [Fact]
    public async Task Container_renamed_while_the_daemon_is_stopped_gets_its_new_name_when_attached()
    {
        var before = await _net.Bridge.AttachToAsync("web", "one");
        await _net.Bridge.AttachToAsync("asker", "one");
        await _net.StopAsync();
        await _net.RestartAsync();
        var after = await _net.Bridge.AttachAsync(
            new SandboxRequest("web", "site", [new EndpointRequest("one") { Names = ["site"] }], []),
            default
        );
        Assert.Equal(("site", before.Endpoints[0].EndpointId), (after.Name, after.Endpoints[0].EndpointId));
        Assert.Equal(["10.50.0.2"], await AskAsync("asker", "site"));
        Assert.Equal("SERVFAIL", Assert.Single(await AskAsync("asker", "web")));
    }

    [Fact]
    public async Task Name_without_an_address_of_the_family_has_an_empty_answer()
    {
        await _net.Bridge.AttachToAsync("four", "one");
        await _net.Bridge.AttachToAsync("both", "two");
        await _net.Bridge.AttachToAsync("asker", "one", "two");
        Assert.Empty(await AskAsync("asker", "four", RecordType.Aaaa));
        Assert.Equal(["fd51::2"], await AskAsync("asker", "both", RecordType.Aaaa));
        Assert.Equal(["10.51.0.2"], await AskAsync("asker", "both"));
        Assert.Empty(await AskAsync("asker", "four", RecordType.Mx));
    }

    [Fact]
    public async Task Forwarded_answer_that_exceeds_a_datagram_sends_the_client_to_tcp()
    {
        using var upstream = new FakeUpstream(_net.Outside, Topology.OutsideAddress) { Padding = 5000 };
        await AttachAskerAsync("one");
        Assert.Equal(["truncated"], await AskAsync("asker", "large.test"));
        Assert.Equal(["198.51.100.7"], await AskAsync("asker", "large.test", tcp: true));
    }

    [Fact]
    public async Task Reverse_lookups_work_for_both_families()
    {
        await _net.Bridge.AttachToAsync("web", "two");
        Assert.Equal(["web.two"], await AskAsync("web", "2.0.51.10.in-addr.arpa", RecordType.Ptr));
        var reversed = string.Join('.', Convert.ToHexStringLower(IPAddress.Parse("fd51::2").GetAddressBytes()).Reverse());
        Assert.Equal(["web.two"], await AskAsync("web", reversed + ".ip6.arpa", RecordType.Ptr));
    }

    [Fact]
    public async Task Unknown_names_are_forwarded_with_the_clients_protocol()
    {
        using var upstream = new FakeUpstream(_net.Outside, Topology.OutsideAddress);
        await AttachAskerAsync("one");
        Assert.Equal(["198.51.100.7"], await AskAsync("asker", "example.com"));
        Assert.Equal(["198.51.100.7"], await AskAsync("asker", "example.com", tcp: true));
        Assert.Equal(["udp example.com", "tcp example.com"], upstream.Queries);
    }

    [Fact]
    public async Task Next_upstream_server_is_used_if_one_refuses_or_does_not_answer()
    {
        using var refusing = new FakeUpstream(_net.Host, Topology.SecondHostAddress, code: 5);
        using var upstream = new FakeUpstream(_net.Outside, Topology.OutsideAddress);
        var settings = new ResolverSettings(
            [IPAddress.Parse("192.0.2.99"), IPAddress.Parse(Topology.SecondHostAddress), IPAddress.Parse(Topology.OutsideAddress)],
            []
        );
        await _net.Bridge.AttachAsync(
            new SandboxRequest("asker", "asker", [new EndpointRequest("one")], []) { Resolver = settings },
            default
        );
        Assert.Equal(["198.51.100.7"], await AskAsync("asker", "example.com"));
        Assert.Single(refusing.Queries);
    }

    [Fact]
    public async Task Upstream_server_on_the_hosts_loopback_is_queried_from_the_host()
    {
        using var upstream = new FakeUpstream(_net.Host, "127.0.0.53");
        var settings = new ResolverSettings([], [IPAddress.Parse("127.0.0.53")]);
        await _net.Bridge.AttachAsync(
            new SandboxRequest("asker", "asker", [new EndpointRequest("one")], []) { Resolver = settings },
            default
        );
        Assert.Equal(["198.51.100.7"], await AskAsync("asker", "example.com"));
    }

    [Fact]
    public async Task Queries_from_an_internal_network_are_not_forwarded()
    {
        using var upstream = new FakeUpstream(_net.Host, "10.52.0.1");
        await AttachAskerAsync("closed", "10.52.0.1");
        Assert.Equal("SERVFAIL", Assert.Single(await AskAsync("asker", "example.com")));
        Assert.Empty(upstream.Queries);
        Assert.Equal(["10.52.0.2"], await AskAsync("asker", "asker"));
    }

    [Fact]
    public async Task Container_can_run_its_own_name_server_on_port_53()
    {
        await AttachAskerAsync("one");
        using var ns = _net.Open("asker");
        using var own = ns.Run(() => new UdpClient(53));
        Assert.Equal(["10.50.0.2"], await AskAsync("asker", "asker"));
    }

    [Fact]
    public async Task Names_resolve_after_a_restart_of_the_daemon()
    {
        await _net.Bridge.AttachToAsync("web", "one");
        await AttachAskerAsync("one");
        await _net.RestartAsync();
        Assert.Equal(["10.50.0.2"], await AskAsync("asker", "web"));
        Assert.Equal(["10.50.0.2"], await AskAsync("asker", "web", tcp: true));
    }

    /// <summary>
    /// A thread that the runtime starts in a container's namespace would stay there and keep the namespace alive.
    /// </summary>
    [Fact]
    public async Task No_daemon_thread_stays_in_a_container_namespace()
    {
        using var upstream = new FakeUpstream(_net.Outside, Topology.OutsideAddress);
        await AttachAskerAsync("one");
        await _net.RestartAsync();
        await AskAsync("asker", "example.com");
        using var asker = _net.Open("asker");
        string?[] forbidden = [LinkOf(asker), LinkOf(_net.Host)];
        Assert.DoesNotContain(Directory.GetDirectories("/proc/self/task").Select(Describe), task =>
            forbidden.Contains(task.Namespace) && task.Name != "netns"
        );

        static string? LinkOf(NetworkNamespace ns) => ns.Run(() => new FileInfo("/proc/thread-self/ns/net").LinkTarget);
    }

    /// <summary>Returns the name and namespace of a thread. The namespace is `null` if the thread has ended.</summary>
    private static (string Name, string? Namespace) Describe(string task)
    {
        try
        {
            return (File.ReadAllText(task + "/comm").Trim(), new FileInfo(task + "/ns/net").LinkTarget);
        }
        catch (IOException)
        {
            return ("", null);
        }
    }

    private Task<ContainerSandbox> AttachAskerAsync(string network, string server = Topology.OutsideAddress) =>
        _net.Bridge.AttachAsync(
            new SandboxRequest("asker", "asker", [new EndpointRequest(network) { Names = ["asker"] }], [])
            {
                Resolver = new ResolverSettings([IPAddress.Parse(server)], []),
            },
            default
        );

    private async Task<string[]> AskAsync(string container, string name, RecordType type = RecordType.A, bool tcp = false)
    {
        using var ns = _net.Open(container);
        return await DnsClient.AskAsync(ns, name, type, tcp);
    }
}

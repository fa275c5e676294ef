using System.Net;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Engine.Tests.Containers;

/// <summary>Checks a container's hosts and resolv.conf files.</summary>
public sealed class NetworkFilesTests
{
    [Fact]
    public void Hosts_file_keeps_the_containers_changes_when_an_address_changes()
    {
        var before = NetworkFiles.Hosts(SampleContainer.Record(new HostConfig()), "box", [On("10.1.0.2")], [], []);
        var after = NetworkFiles.Hosts(SampleContainer.Record(new HostConfig()), "box", [On("10.1.0.2"), On("10.2.0.2")], [], []);
        var merged = NetworkFiles.Merge(before + "10.9.9.9\tmine\n", before, after);
        Assert.Equal(before + "10.9.9.9\tmine\n10.2.0.2\tbox\n", merged);
        Assert.Equal(before + "10.9.9.9\tmine\n", NetworkFiles.Merge(merged, after, before));
    }

    [Fact]
    public void Hosts_file_without_IPv6_has_no_IPv6_entries() =>
        Assert.Equal(
            "127.0.0.1\tlocalhost\n10.1.0.2\tbox\n",
            NetworkFiles.Hosts(
                SampleContainer.Record(new HostConfig { Sysctls = new() { ["net.ipv6.conf.all.disable_ipv6"] = "1" } }),
                "box",
                [On("10.1.0.2")],
                [],
                []
            )
        );

    [Fact]
    public void Host_gateway_resolves_to_the_hosts_address_on_the_default_network()
    {
        Assert.Equal(
            "10.9.9.9 mine\n10.1.1.1\tup\n",
            NetworkFiles.Hosts(
                SampleContainer.Record(new HostConfig { ExtraHosts = ["up:10.1.1.1"] }),
                "box",
                [],
                [],
                [],
                "10.9.9.9 mine\n"
            )
        );
        var hosts = NetworkFiles.Hosts(
            SampleContainer.Record(new HostConfig { ExtraHosts = ["up:host-gateway", "six:[fd00::9]"] }),
            "box",
            [],
            [IPAddress.Parse("172.17.0.1")],
            []
        );
        Assert.Contains("\n172.17.0.1\tup\n", hosts, StringComparison.Ordinal);
        Assert.Contains("\nfd00::9\tsix\n", hosts, StringComparison.Ordinal);
    }

    [Fact]
    public void Container_on_a_user_defined_network_uses_the_embedded_name_server()
    {
        var named = new NetworkSandbox("", [], []) { HasNameServer = true };
        Assert.Equal(
            "nameserver 127.0.0.11\nsearch a.example\noptions ndots:2\n",
            NetworkFiles.ResolvConf(
                new HostConfig
                {
                    Dns = ["192.0.2.53"],
                    DnsSearch = ["a.example"],
                    DnsOptions = ["ndots:2"],
                },
                named,
                Silent
            )
        );
        Assert.EndsWith(
            "ndots:0\n",
            NetworkFiles.ResolvConf(new HostConfig { DnsOptions = ["edns0"] }, named, Silent),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "nameserver 192.0.2.53\n",
            NetworkFiles.ResolvConf(new HostConfig { Dns = ["192.0.2.53"] }, new NetworkSandbox("", [], []), Silent),
            StringComparison.Ordinal
        );
        Assert.Equal([IPAddress.Parse("192.0.2.53")], NetworkFiles.Upstream(new HostConfig { Dns = ["192.0.2.53"] }).Inside.AsEnumerable());
    }

    [Theory]
    [InlineData(
        "nameserver 127.0.0.53\nsearch a.example",
        "nameserver 192.0.2.53\nsearch b.example",
        "nameserver 192.0.2.53\nsearch b.example\n"
    )]
    [InlineData("nameserver 127.0.0.53\nsearch a.example", null, "nameserver 8.8.8.8\nnameserver 8.8.4.4\nsearch a.example\n")]
    [InlineData(
        "nameserver fd00::53\nnameserver 192.0.2.1\nsearch a\nsearch b c\noptions edns0",
        null,
        "nameserver 192.0.2.1\nsearch b c\noptions edns0\n"
    )]
    public void Container_on_the_default_network_uses_reachable_name_servers(string host, string? behindStub, string expected)
    {
        var folder = Directory.CreateTempSubdirectory();
        var (path, other) = (Path.Combine(folder.FullName, "resolv.conf"), Path.Combine(folder.FullName, "systemd"));
        File.WriteAllText(path, host);
        if (behindStub is not null)
        {
            File.WriteAllText(other, behindStub);
        }

        Assert.Equal(
            expected,
            NetworkFiles.ResolvConf(new HostConfig(), new NetworkSandbox("", [On("172.17.0.2")], []), HostResolver.Read(path, other))
        );
        folder.Delete(recursive: true);
    }

    [Fact]
    public void Link_whose_target_is_gone_counts_as_an_empty_file()
    {
        using var folder = new TemporaryFolder();
        File.CreateSymbolicLink(folder["resolv.conf"], folder["stopped/stub-resolv.conf"]);
        Assert.Empty(HostResolver.Read(folder["resolv.conf"], folder["other"]).Servers);
    }

    [Theory]
    [InlineData("web", "", "web")]
    [InlineData("web", "a.example", "web.a.example web")]
    [InlineData("web.a.example", "", "web.a.example web")]
    public void Hosts_file_has_the_full_and_the_short_hostname(string hostname, string domain, string names)
    {
        var record = SampleContainer.Record(new HostConfig()) with
        {
            Config = new ContainerConfig { Hostname = hostname, Domainname = domain },
        };
        Assert.EndsWith($"\n10.1.0.2\t{names}\n", NetworkFiles.Hosts(record, hostname, [On("10.1.0.2")], [], []), StringComparison.Ordinal);
    }

    private static HostResolver Silent => new([], [], []);

    private static NetworkEndpoint On(string address) => new("n", "n", "e", IPAddress.Parse(address), 24, null, "");
}

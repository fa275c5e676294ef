using System.Collections.Immutable;
using System.Net;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Images;

namespace Swarm.Engine.Tests.Containers;

/// <summary>Validation and defaults of the networks, links and ports of a request.</summary>
public sealed class NetworkSettingsTests
{
    [Fact]
    public void Container_without_network_settings_joins_the_default_network()
    {
        var networks = NetworksOf(new ContainerCreateRequest(), new HostConfig()).EndpointsConfig!;
        Assert.Equal(["bridge"], networks.Keys);
        Assert.Equal("id-of-bridge", networks["bridge"]!.NetworkID);
    }

    [Fact]
    public void Network_of_the_mode_comes_first_under_its_real_name()
    {
        var request = Request(("one", new EndpointSettings { Aliases = ["a"] }), ("id-of-mine", new EndpointSettings { Aliases = ["b"] }));
        var networks = NetworksOf(request, new HostConfig { NetworkMode = "id-of-mine" }).EndpointsConfig!;
        Assert.Equal(["mine", "one"], networks.Keys);
        Assert.Equal(["b"], networks["mine"]!.Aliases!);
    }

    [Fact]
    public void Container_that_names_networks_joins_only_these()
    {
        var request = Request(("one", null), ("mine", null));
        Assert.Equal(["one", "mine"], NetworksOf(request, new HostConfig()).EndpointsConfig!.Keys);
        var error = Assert.Throws<EngineException>(() => NetworksOf(request with { MacAddress = "02:42:ac:11:00:42" }, new HostConfig()));
        Assert.Equal(
            (400, "HostConfig.NetworkMode must match the identity of a network in NetworkSettings.Networks"),
            (error.Status, error.Message)
        );
    }

    [Fact]
    public void Container_wide_MAC_address_applies_to_the_network_of_the_mode()
    {
        const string mac = "02:42:ac:11:00:42";
        var request = Request(("mine", new EndpointSettings())) with { MacAddress = mac };
        Assert.Equal(mac, NetworksOf(request, new HostConfig { NetworkMode = "mine" }).EndpointsConfig!["mine"]!.MacAddress);
        var other = Request(("mine", new EndpointSettings { MacAddress = "02:42:ac:11:00:43" })) with { MacAddress = mac };
        var error = Assert.Throws<EngineException>(() => NetworksOf(other, new HostConfig { NetworkMode = "mine" }));
        Assert.Equal(
            "the container-wide MAC address must match the endpoint-specific MAC address for the main network, or be left empty",
            error.Message
        );
    }

    [Theory]
    [InlineData("net.ipv4.conf.IFNAME.forwarding=1", true)]
    [InlineData("net.ipv6.conf.ifname.accept_ra=2,net.ipv4.neigh.IFNAME.gc_stale_time=9", true)]
    [InlineData("net.ipv4.conf.eth0.forwarding=1", false)]
    [InlineData("kernel.ipv4.conf.IFNAME.forwarding=1", false)]
    [InlineData("net.ipv4.conf.IFNAME./../../x=1", false)]
    public void Sysctls_apply_to_the_interface_of_the_endpoint(string text, bool isTaken)
    {
        var settings = new EndpointSettings { DriverOpts = new() { ["com.docker.network.endpoint.sysctls"] = text } };
        var error = Xunit.Record.Exception(() => ContainerNetworks.Check("one", null, settings));
        Assert.Equal(isTaken, error is null);
        Assert.Equal(isTaken, !(error?.Message.Contains("unrecognised network interface sysctl", StringComparison.Ordinal) ?? false));
    }

    [Fact]
    public void Link_on_a_user_defined_network_may_name_a_later_container()
    {
        var record = new ContainerRecord
        {
            Id = SampleContainer.Id,
            Name = "c",
            Config = new ContainerConfig { Hostname = "h" },
            HostConfig = new HostConfig(),
            ImageId = "",
            Command = ["true"],
            Created = default,
            Mounts = [],
        };
        var request = ContainerNetworks.Request(record, "mine", new EndpointSettings { Links = ["upstream:Bar"] }, _ =>
            throw EngineException.NotFound("No such container: upstream")
        );
        Assert.Equal("upstream", request.Links["bar"]);
    }

    [Fact]
    public void Container_that_joins_another_network_namespace_has_no_endpoints() =>
        Assert.Empty(
            NetworksOf(
                Request(("one", new EndpointSettings())),
                new HostConfig { NetworkMode = "container:" + SampleContainer.Id }
            ).EndpointsConfig!
        );

    public static TheoryData<string, string, EndpointSettings, string> Refused =>
        new()
        {
            {
                "default",
                "default",
                new EndpointSettings { IPAMConfig = new EndpointIpamConfig { IPv4Address = "172.17.0.9" } },
                "invalid config for network bridge: invalid endpoint settings:\n"
                    + "user specified IP address is supported on user defined networks only"
            },
            {
                "default",
                "bridge",
                new EndpointSettings { Aliases = ["a"] },
                "invalid config for network bridge: invalid endpoint settings:\n"
                    + "network-scoped alias is supported only for containers in user defined networks"
            },
            {
                "one",
                "one",
                new EndpointSettings { IPAMConfig = new EndpointIpamConfig { IPv4Address = "10.1.0.9" } },
                "invalid config for network one: invalid endpoint settings:\n"
                    + "user specified IP address is supported only when connecting to networks with user configured subnets"
            },
            {
                "mine",
                "mine",
                new EndpointSettings
                {
                    IPAMConfig = new EndpointIpamConfig { IPv4Address = "10.2.0.9", IPv6Address = "10.1.0.9" },
                },
                "invalid config for network mine: invalid endpoint settings:\n"
                    + "* no configured subnet or ip-range contain the IP address 10.2.0.9\n* invalid IPv6 address: 10.1.0.9"
            },
            {
                "mine",
                "mine",
                new EndpointSettings { MacAddress = "02:00" },
                "invalid MAC address 02:00"
            },
            {
                "host",
                "one",
                new EndpointSettings(),
                "container sharing network namespace with another container or host cannot be connected to any other network"
            },
            {
                "none",
                "one",
                new EndpointSettings(),
                "container cannot be connected to multiple networks with one of the networks in private (none) mode"
            },
        };

    [Theory]
    [MemberData(nameof(Refused))]
    public void Invalid_network_settings_are_rejected_with_Dockers_message(
        string mode,
        string network,
        EndpointSettings settings,
        string message
    )
    {
        var error = Assert.Throws<EngineException>(() => NetworksOf(Request((network, settings)), new HostConfig { NetworkMode = mode }));
        Assert.Equal((400, message), (error.Status, error.Message));
    }

    [Fact]
    public void Container_is_resolved_by_name_aliases_short_id_and_hostname()
    {
        var record = SampleContainer.Record(new HostConfig()) with { Config = new ContainerConfig { Hostname = "box" } };
        Assert.Equal(
            ["web", "w1", "aaaaaaaaaaaa", "box"],
            ContainerNetworks.Names(record, new EndpointSettings { Aliases = ["w1", "web"] }).AsEnumerable()
        );
    }

    [Fact]
    public void Links_add_hosts_entries_and_environment_variables()
    {
        var target = new Container(
            SampleContainer.Record(new HostConfig()) with
            {
                Name = "mysql",
                Config = new ContainerConfig
                {
                    Hostname = "db-host",
                    ExposedPorts = new() { ["3306/tcp"] = new(), ["53/udp"] = new() },
                    Env = ["PATH=/bin", "USER=me"],
                },
            },
            new ContainerState { Status = ContainerStatus.Running }
        )
        {
            Network = new NetworkSandbox("", [new NetworkEndpoint("n", "bridge", "e", IPAddress.Parse("172.17.0.5"), 16, null, "")], []),
        };
        var record = SampleContainer.Record(new HostConfig { Links = ["mysql:my-db"] });
        var links = ContainerLinks.Resolve(record, _ => target);
        Assert.Equal(["172.17.0.5\tmy-db db-host mysql"], ContainerLinks.HostLines(links));
        Assert.Equal(
            [
                "MY_DB_PORT=tcp://172.17.0.5:3306",
                "MY_DB_PORT_3306_TCP=tcp://172.17.0.5:3306",
                "MY_DB_PORT_3306_TCP_ADDR=172.17.0.5",
                "MY_DB_PORT_3306_TCP_PORT=3306",
                "MY_DB_PORT_3306_TCP_PROTO=tcp",
                "MY_DB_PORT_53_UDP=udp://172.17.0.5:53",
                "MY_DB_PORT_53_UDP_ADDR=172.17.0.5",
                "MY_DB_PORT_53_UDP_PORT=53",
                "MY_DB_PORT_53_UDP_PROTO=udp",
                "MY_DB_NAME=/web/my-db",
                "MY_DB_ENV_USER=me",
            ],
            ContainerLinks.Environment(record, links)
        );
        target.State = new ContainerState { Status = ContainerStatus.Exited };
        var stopped = Assert.Throws<EngineException>(() => ContainerLinks.Resolve(record, _ => target));
        Assert.Equal("Cannot link to a non running container: /mysql AS /web/my-db", stopped.Message);
    }

    [Fact]
    public void Link_to_a_missing_container_is_rejected_only_on_the_default_network()
    {
        ContainerLinks.Check(new HostConfig { NetworkMode = "mine", Links = ["later:db"] }, new ContainerIndex());
        Assert.Equal(
            400,
            Assert.Throws<EngineException>(() => ContainerLinks.Check(new HostConfig { Links = ["later:db"] }, new ContainerIndex())).Status
        );
    }

    [Fact]
    public void Container_that_joins_a_network_indirectly_gets_the_files_of_its_owner()
    {
        var owner = Running('b', "bridge");
        var joined = Running('c', "container:" + owner.Id);
        var shared = SharedNamespaces.Resolve(SampleContainer.Record(new HostConfig { NetworkMode = "container:" + joined.Id }), id =>
            id == owner.Id ? owner : joined
        );
        Assert.Equal((joined, owner), (shared.Network, shared.NetworkOwner));

        static Container Running(char id, string mode) =>
            new(
                SampleContainer.Record(new HostConfig { NetworkMode = mode }) with
                {
                    Id = new string(id, 64),
                },
                new ContainerState { Status = ContainerStatus.Running }
            );
    }

    [Theory]
    [InlineData("8000-8010", 8000, 8010)]
    [InlineData("8000", 8000, 0)]
    [InlineData("8000-8000", 8000, 0)]
    [InlineData("", 0, 0)]
    public void Host_port_can_be_a_range(string text, int first, int last)
    {
        var host = new HostConfig { PortBindings = new() { ["80/tcp"] = [new PortBinding { HostPort = text }] } };
        Assert.Equal(
            new PublishedPort("tcp", 80, null, first) { LastHostPort = last },
            Assert.Single(PortRequests.Of(new ContainerConfig(), host))
        );
    }

    [Fact]
    public void Port_without_bindings_gets_a_free_host_port() =>
        Assert.Equal(
            [new PublishedPort("tcp", 80, null, 0), new PublishedPort("udp", 53, null, 0)],
            PortRequests
                .Of(
                    new ContainerConfig(),
                    new HostConfig
                    {
                        PortBindings = new() { ["80/tcp"] = [], ["53/udp"] = null },
                    }
                )
                .AsEnumerable()
        );

    [Theory]
    [InlineData("8010-8000")]
    [InlineData("80-")]
    [InlineData("x")]
    public void Invalid_host_port_is_rejected(string text) =>
        Assert.Equal(
            400,
            Assert
                .Throws<EngineException>(() =>
                    PortRequests.Of(
                        new ContainerConfig(),
                        new HostConfig { PortBindings = new() { ["80/tcp"] = [new PortBinding { HostPort = text }] } }
                    )
                )
                .Status
        );

    private static ContainerCreateRequest Request(params (string Name, EndpointSettings? Settings)[] endpoints) =>
        new()
        {
            NetworkingConfig = new NetworkingConfig
            {
                EndpointsConfig = endpoints.ToDictionary(endpoint => endpoint.Name, endpoint => endpoint.Settings),
            },
        };

    private static NetworkingConfig NetworksOf(ContainerCreateRequest request, HostConfig host) =>
        ContainerNetworks.OfAsync(request, host, new Networks(), CancellationToken.None).GetAwaiter().GetResult();

    private sealed class Networks : IContainerNetwork
    {
        public ImmutableArray<IPAddress> HostGateways => [];

        public NetworkIdentity? Find(string network) =>
            network switch
            {
                "bridge" or "id-of-bridge" => new NetworkIdentity("id-of-bridge", "bridge", "bridge", false, []),
                "host" => new NetworkIdentity("id-of-host", "host", "host", false, []),
                "none" => new NetworkIdentity("id-of-none", "none", "null", false, []),
                "one" => new NetworkIdentity("id-of-one", "one", "bridge", true, []),
                "mine" or "id-of-mine" => new NetworkIdentity("id-of-mine", "mine", "bridge", true, [IPNetwork.Parse("10.1.0.0/24")]),
                _ => null,
            };

        public Task<NetworkSandbox> AttachAsync(NetworkRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task DetachAsync(string containerId, CancellationToken cancellation) => throw new NotSupportedException();

        public Task<NetworkSandbox> ConnectAsync(string containerId, EndpointRequest endpoint, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<NetworkSandbox> DisconnectAsync(string containerId, string networkId, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<NetworkSandbox> RenameAsync(
            string containerId,
            string name,
            IReadOnlyDictionary<string, ImmutableArray<string>> names,
            CancellationToken cancellation
        ) => throw new NotSupportedException();

        Task<NetworkIdentity?> IContainerNetwork.FindAsync(string network, CancellationToken cancellation) =>
            Task.FromResult(Find(network));

        Swarm.Model.NodeFirewall? IContainerNetwork.Firewall => null;
    }
}

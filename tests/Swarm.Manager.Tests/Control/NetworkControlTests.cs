using System.Collections.Immutable;
using System.Threading.Channels;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Control;

public sealed class NetworkControlTests
{
    private static readonly CancellationToken None = CancellationToken.None;
    private readonly MemoryStore _memory = new(TimeProvider.System);
    private readonly ScriptedStore _store;
    private readonly NetworkControl _control;

    public NetworkControlTests()
    {
        _store = new ScriptedStore(_memory);
        _control = new NetworkControl(_store, new IdSource(new Random(7)));
        Write(
            new StoreTransaction().Create(
                new Cluster
                {
                    Id = "cluster",
                    NetworksCreated = 1,
                    DefaultAddressPool = ["10.0.0.0/22"],
                }
            )
        );
    }

    [Fact]
    public async Task New_networks_get_the_next_free_subnet_and_identifier_which_are_reused_after_removal()
    {
        var first = await _control.CreateAsync(Requested("a"), None);
        var second = await _control.CreateAsync(Requested("b"), None);
        Assert.Equal(("10.0.0.0/24", "10.0.0.1", 4097), (first.Pools.Single().Subnet, first.Pools.Single().Gateway, first.Vni));
        Assert.Equal(("10.0.1.0/24", 4098), (second.Pools.Single().Subnet, second.Vni));
        await _control.RemoveAsync("a", None);
        var third = await _control.CreateAsync(Requested("c"), None);
        Assert.Equal(("10.0.0.0/24", 4097), (third.Pools.Single().Subnet, third.Vni));
    }

    [Fact]
    public async Task Requests_that_conflict_take_turns_and_all_succeed()
    {
        const int count = 48;
        Write(new StoreTransaction().Update(_memory.View.Cluster! with { DefaultAddressPool = ["10.0.0.0/16"] }));
        var commits = Channel.CreateUnbounded<TaskCompletionSource>();
        _store.BeforeCommit = () =>
        {
            var commit = new TaskCompletionSource();
            commits.Writer.TryWrite(commit);
            return commit.Task;
        };

        var all = Task.WhenAll(Enumerable.Range(0, count).Select(number => _control.CreateAsync(Requested($"net{number}"), None)));
        while (commits.Reader.ReadAsync().AsTask() is var next && await Task.WhenAny(all, next) == next)
        {
            (await next).SetResult();
        }

        Assert.Distinct((await all).Select(network => network.Pools.Single().Subnet));
        Assert.InRange(_store.Commits, count, 2 * count);
    }

    [Fact]
    public async Task Networks_created_concurrently_never_share_a_subnet()
    {
        // The other network is created between this one's read and its commit, as by another manager.
        _store.BeforeCommit = async () =>
        {
            _store.BeforeCommit = null;
            await new NetworkControl(_memory, new IdSource(new Random(8))).CreateAsync(Requested("other"), None);
        };
        var mine = await _control.CreateAsync(Requested("mine"), None);
        Assert.Equal(["10.0.0.0/24", "10.0.1.0/24"], _memory.View.Networks.Select(network => network.Pools.Single().Subnet).Order());
        Assert.Equal("10.0.1.0/24", mine.Pools.Single().Subnet);
    }

    [Fact]
    public async Task Requested_options_are_applied()
    {
        var created = await _control.CreateAsync(
            Requested(
                "a",
                new NetworkPool
                {
                    Subnet = "192.168.7.9/24",
                    Range = "192.168.7.128/25",
                    Auxiliary = Aux("router", "192.168.7.1"),
                }
            ) with
            {
                EnableIPv6 = true,
                Driver = new DriverConfig { Name = "overlay", Options = Aux("com.docker.network.driver.overlay.vxlanid_list", "9000") },
            },
            None
        );
        Assert.Equal(9000, created.Vni);
        Assert.Equal(("192.168.7.0/24", "192.168.7.2"), (created.Pools[0].Subnet, created.Pools[0].Gateway));
        Assert.StartsWith("fd", created.Pools[1].Subnet);
        Assert.EndsWith("::/64", created.Pools[1].Subnet);
    }

    [Fact]
    public async Task Node_local_network_gets_no_cluster_addresses()
    {
        var created = await _control.CreateAsync(
            Requested("a") with
            {
                Driver = new DriverConfig { Name = "macvlan" },
                ConfigFrom = "cfg",
            },
            None
        );
        Assert.Equal((0, 0, "cfg"), (created.Vni, created.Pools.Length, created.ConfigFrom));
        var both = await Assert.ThrowsAsync<ControlException>(() =>
            _control.CreateAsync(
                Requested("b", new NetworkPool { Subnet = "10.9.0.0/24" }) with
                {
                    Driver = new DriverConfig { Name = "macvlan" },
                    ConfigFrom = "cfg",
                },
                None
            )
        );
        Assert.Equal(
            (403, "user supplied configurations are not supported if the network depends on a configuration network"),
            (both.Status, both.Message)
        );
        Assert.Equal(
            501,
            (
                await Assert.ThrowsAsync<ControlException>(() => _control.CreateAsync(Requested("b") with { ConfigFrom = "cfg" }, None))
            ).Status
        );
    }

    [Fact]
    public async Task Several_subnets_are_accepted_if_they_do_not_overlap()
    {
        var created = await _control.CreateAsync(
            Requested(
                "a",
                new NetworkPool { Subnet = "10.8.0.0/24" },
                new NetworkPool { Subnet = "fd08::/64" },
                new NetworkPool { Subnet = "10.9.0.0/24", Gateway = "10.9.0.7" }
            ) with
            {
                EnableIPv6 = true,
            },
            None
        );
        Assert.Equal(
            [("10.8.0.0/24", "10.8.0.1"), ("10.9.0.0/24", "10.9.0.7"), ("fd08::/64", "fd08::1")],
            created.Pools.Select(pool => (pool.Subnet, pool.Gateway))
        );
        var clash = await Assert.ThrowsAsync<ControlException>(() =>
            _control.CreateAsync(
                Requested("b", new NetworkPool { Subnet = "10.10.0.0/24" }, new NetworkPool { Subnet = "10.10.0.128/25" }),
                None
            )
        );
        Assert.Equal(
            (
                400,
                "rpc error: code = InvalidArgument desc = invalid pool request: Pool overlaps with other one on this "
                    + "address space: 10.10.0.128/25 overlaps 10.10.0.0/24"
            ),
            (clash.Status, clash.Message)
        );
        var ingress = await Assert.ThrowsAsync<ControlException>(() =>
            _control.CreateAsync(
                Requested("c", new NetworkPool { Subnet = "10.10.0.0/24" }, new NetworkPool { Subnet = "10.11.0.0/24" }) with
                {
                    Ingress = true,
                },
                None
            )
        );
        Assert.Equal(501, ingress.Status);
    }

    [Theory]
    [InlineData(
        "not a name",
        "overlay",
        "10.9.0.0/24",
        "",
        "",
        400,
        "rpc error: code = InvalidArgument desc = name must be valid as a DNS name component"
    )]
    [InlineData("host", "overlay", "10.9.0.0/24", "", "", 403, "host is a pre-defined network and cannot be created")]
    [InlineData("used", "overlay", "10.9.0.0/24", "", "", 409, "network with name used already exists")]
    [InlineData(
        "a",
        "ipvlan",
        "10.9.0.0/24",
        "",
        "",
        501,
        "network a: unsupported driver \"ipvlan\" for swarm networks: use overlay, bridge or macvlan"
    )]
    [InlineData("a", "host", "10.9.0.0/24", "", "", 403, "only one instance of \"host\" network is allowed")]
    [InlineData(
        "a",
        "overlay",
        "10.9.0.0",
        "",
        "",
        400,
        "rpc error: code = InvalidArgument desc = ipam configuration: invalid subnet 10.9.0.0"
    )]
    [InlineData(
        "a",
        "overlay",
        "10.9.0.0/31",
        "",
        "",
        400,
        "rpc error: code = InvalidArgument desc = ipam configuration: invalid subnet 10.9.0.0/31: it has too few addresses"
    )]
    [InlineData(
        "a",
        "overlay",
        "10.9.0.0/24",
        "10.8.0.0/25",
        "",
        400,
        "rpc error: code = InvalidArgument desc = ipam configuration: subnet 10.9.0.0/24 does not contain range 10.8.0.0/25"
    )]
    [InlineData(
        "a",
        "overlay",
        "10.9.0.0/24",
        "",
        "10.9.1.1",
        400,
        "rpc error: code = InvalidArgument desc = ipam configuration: subnet 10.9.0.0/24 does not contain gateway 10.9.1.1"
    )]
    [InlineData(
        "a",
        "overlay",
        "10.0.0.0/16",
        "",
        "",
        400,
        "rpc error: code = InvalidArgument desc = invalid pool request: Pool overlaps with other one on this address "
            + "space: 10.0.0.0/16 overlaps 10.0.0.0/24 of network used"
    )]
    public async Task Invalid_network_is_rejected_without_changes(
        string name,
        string driver,
        string subnet,
        string range,
        string gateway,
        int status,
        string message
    )
    {
        await _control.CreateAsync(Requested("used"), None);
        var requested = Requested(
            name,
            new NetworkPool
            {
                Subnet = subnet,
                Range = range,
                Gateway = gateway,
            }
        ) with
        {
            Driver = new DriverConfig { Name = driver },
        };
        var index = _memory.View.Index;
        var refused = await Assert.ThrowsAsync<ControlException>(() => _control.CreateAsync(requested, None));
        Assert.Equal((status, message), (refused.Status, refused.Message));
        Assert.Equal(index, _memory.View.Index);
    }

    [Fact]
    public async Task Exhausted_address_pool_is_reported()
    {
        foreach (var name in (string[])["a", "b", "c", "d"])
        {
            await _control.CreateAsync(Requested(name), None);
        }

        var refused = await Assert.ThrowsAsync<ControlException>(() => _control.CreateAsync(Requested("e"), None));
        Assert.Contains("could not find an available, non-overlapping IPv4 address pool", refused.Message);
    }

    [Fact]
    public async Task Second_ingress_network_is_rejected_and_the_first_cannot_be_removed_while_in_use()
    {
        var ingress = await _control.CreateAsync(Requested("mine") with { Ingress = true }, None);
        var second = await Assert.ThrowsAsync<ControlException>(() =>
            _control.CreateAsync(Requested("other") with { Ingress = true }, None)
        );
        Assert.Equal(
            (409, $"rpc error: code = AlreadyExists desc = ingress network ({ingress.Id}) is already present"),
            (second.Status, second.Message)
        );
        Write(
            new StoreTransaction().Create(
                new Service
                {
                    Id = "web",
                    Spec = new ServiceSpec { Endpoint = new EndpointSpec { Ports = [new PortConfig { TargetPort = 80 }] } },
                }
            )
        );
        var needed = await Assert.ThrowsAsync<ControlException>(() => _control.RemoveAsync("mine", None));
        Assert.Equal(
            "rpc error: code = FailedPrecondition desc = ingress network cannot be removed because service web depends on it",
            needed.Message
        );
    }

    [Fact]
    public async Task Network_in_use_cannot_be_removed()
    {
        var network = await _control.CreateAsync(Requested("a"), None);
        var config = ImmutableArray.Create(new NetworkAttachmentConfig { Target = network.Id });
        Write(
            new StoreTransaction().Create(
                new Service
                {
                    Id = "web",
                    Spec = new ServiceSpec { Task = new TaskSpec { Networks = config } },
                }
            )
        );
        var byService = await Assert.ThrowsAsync<ControlException>(() => _control.RemoveAsync("a", None));
        Assert.Equal(
            (400, $"rpc error: code = FailedPrecondition desc = network {network.Id} is in use by service web"),
            (byService.Status, byService.Message)
        );
        Write(
            new StoreTransaction()
                .Delete(_memory.View.Services.Find("web")!)
                .Create(
                    new SwarmTask
                    {
                        Id = "task",
                        DesiredState = TaskState.Running,
                        Spec = new TaskSpec { Networks = config },
                    }
                )
        );
        var byTask = await Assert.ThrowsAsync<ControlException>(() => _control.RemoveAsync("a", None));
        Assert.Equal($"rpc error: code = FailedPrecondition desc = network {network.Id} is in use by task task", byTask.Message);
        Assert.Equal("network b not found", (await Assert.ThrowsAsync<ControlException>(() => _control.RemoveAsync("b", None))).Message);
    }

    [Fact]
    public async Task Network_names_in_a_service_spec_are_resolved_to_ids()
    {
        var network = await _control.CreateAsync(Requested("front"), None);
        var services = new ServiceControl(_store, new IdSource(new Random(9)), TimeProvider.System, name =>
            name is "mine" or "host" ? name : null
        );
        foreach (var input in (string[])["front", network.Id, network.Id[..6]])
        {
            var created = await services.CreateAsync(SpecWithNetwork(input), None);
            Assert.Equal(network.Id, _memory.View.Services.Find(created.Id)!.Spec.Task.Networks.Single().Target);
        }

        Assert.Equal("host", (await services.CreateAsync(SpecWithNetwork("host"), None)).Spec.Task.Networks.Single().Target);
        var local = await Assert.ThrowsAsync<ControlException>(() => services.CreateAsync(SpecWithNetwork("mine"), None));
        Assert.Equal(
            (
                403,
                "The network mine cannot be used with services. Only networks scoped to the swarm can be used, "
                    + "such as those created with the overlay driver."
            ),
            (local.Status, local.Message)
        );
        var none = await Assert.ThrowsAsync<ControlException>(() => services.CreateAsync(SpecWithNetwork("other"), None));
        Assert.Equal((404, "network other not found"), (none.Status, none.Message));
    }

    private static ServiceSpec SpecWithNetwork(string network) =>
        new()
        {
            Task = new TaskSpec
            {
                Container = new ContainerSpec { Image = "busybox" },
                Networks = [new NetworkAttachmentConfig { Target = network }],
            },
        };

    private static Network Requested(string name, params NetworkPool[] pools) =>
        new()
        {
            Annotations = new Annotations { Name = name },
            Driver = new DriverConfig { Name = "overlay" },
            RequestedPools = [.. pools],
        };

    private static ImmutableSortedDictionary<string, string> Aux(string key, string value) =>
        ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, [KeyValuePair.Create(key, value)]);

    private void Write(StoreTransaction transaction) => Assert.True(_memory.CommitAsync(transaction, None).Result.IsCommitted);
}

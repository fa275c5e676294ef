using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using Swarm.Model;
using Swarm.Networking.Dns;
using Swarm.Networking.Networks;
using Swarm.Networking.Overlay;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Tests.Dns;

public sealed class ContainerNamesTests
{
    private const string Shared = "sharednetwork1234567",
        Own = "ownnetwork1234567890";

    /// <summary>Uses random tables with few names, so that services and containers collide.</summary>
    [Fact]
    public void Name_never_resolves_to_an_address_of_another_service()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            var table = RandomTable(random);
            var names = TableNames.Of(table);
            foreach (var (id, service) in table.Services)
            {
                var own = table
                    .Endpoints.Values.Where(endpoint => endpoint.ServiceId == id)
                    .SelectMany(TableServices.Addresses)
                    .Concat(service.VirtualIps.Select(IPAddress.Parse))
                    .ToHashSet();
                string[] owned = [service.Names[0], "tasks." + service.Names[0]];
                Assert.All(owned, name => Assert.Subset(own, names.Find(name)!.ToHashSet()));
            }

            foreach (var name in (string[])["a", "b", "c", "d", "e"])
            {
                var holders = table.Services.Where(pair => pair.Value.Names.Contains(name)).Select(pair => pair.Key).ToHashSet();
                var virtuals = table.Services.Where(pair => holders.Contains(pair.Key)).SelectMany(pair => pair.Value.VirtualIps);
                var entitled = table
                    .Endpoints.Values.Where(endpoint => endpoint.Names.Contains(name) || holders.Contains(endpoint.ServiceId))
                    .SelectMany(TableServices.Addresses)
                    .Concat(virtuals.Select(IPAddress.Parse))
                    .ToHashSet();
                Assert.Subset(entitled, (names.Find(name) ?? []).ToHashSet());
            }
        }
    }

    [Fact]
    public void Endpoint_that_left_the_table_is_not_resolved()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var table = RandomTable(new Random(seed));
            var source = Source(table);
            foreach (var (id, endpoint) in table.Endpoints)
            {
                source.SetTables([table with { Endpoints = table.Endpoints.Remove(id) }]);
                var gone = TableServices.Addresses(endpoint).ToList();
                Assert.DoesNotContain(All(table).SelectMany(name => source.Find("client", name) ?? []), gone.Contains);
                Assert.All(gone, address => Assert.Null(source.NameOf("client", address)));
            }
        }
    }

    [Fact]
    public void Service_without_a_virtual_ip_resolves_to_its_running_tasks()
    {
        var table = RandomTable(new Random(1)) with
        {
            Services = ImmutableSortedDictionary<string, NetworkService>.Empty.Add("s", new NetworkService { Names = ["web", "www"] }),
            Endpoints = ImmutableSortedDictionary<string, NetworkEndpoint>
                .Empty.Add(
                    "t1",
                    new NetworkEndpoint
                    {
                        Addresses = ["10.0.1.5/24"],
                        Names = ["web.1.t1"],
                        ServiceId = "s",
                        IsServing = true,
                    }
                )
                .Add(
                    "t2",
                    new NetworkEndpoint
                    {
                        Addresses = ["10.0.1.6/24"],
                        Names = ["web.2.t2"],
                        ServiceId = "s",
                    }
                ),
        };
        var source = Source(table);
        string[] first = ["web", "www", "tasks.web", "web.net", "web.1.t1", "web.1.t1.net"];
        Assert.All(first, name => Assert.Equal([IPAddress.Parse("10.0.1.5")], source.Find("client", name)));
        Assert.Equal([IPAddress.Parse("10.0.1.6")], source.Find("client", "web.2.t2"));
        Assert.Null(source.Find("client", "web.other"));
        Assert.Null(source.Find("stranger", "web"));
        source.SetTables([table with { Endpoints = table.Endpoints.Remove("t1") }]);
        Assert.Empty(source.Find("client", "web")!);
    }

    /// <param name="stack">Stack of the client.</param>
    /// <param name="expected">Last byte of each address in the answer.</param>
    [Theory]
    [InlineData("one", "db", "11")]
    [InlineData("two", "db", "21")]
    [InlineData("one", "tasks.db", "12")]
    [InlineData("one", "db.shared", "11")]
    [InlineData("one", "two_db", "21")]
    [InlineData("one", "cache", "21")]
    [InlineData("none", "db", "11 21")]
    [InlineData("three", "db", "11 21")]
    public void Alias_resolves_to_the_own_stack_first(string stack, string name, string expected)
    {
        var names = new ContainerNames();
        names.SetTables([Table(Shared, "shared", Service("one", 10, "one_db", "db"), Service("two", 20, "two_db", "db", "cache"))]);
        names.Put(Container("client", stack, (Shared, 99, ["client"])), Records);
        Assert.Equal(expected, Last(names.Find("client", name)));
    }

    [Fact]
    public void Own_stack_is_searched_on_all_networks_before_others()
    {
        var names = new ContainerNames();
        names.SetTables([
            Table(Shared, "shared", Service("two", 20, "two_db", "db")),
            Table(Own, "own", Service("one", 10, "one_db", "db")),
        ]);
        names.Put(Container("client", "one", (Shared, 99, ["client"]), (Own, 98, ["client"])), Records);
        Assert.Equal("11", Last(names.Find("client", "db")));
        Assert.Equal("21", Last(names.Find("client", "db.shared")));
    }

    [Fact]
    public void Alias_in_the_own_stack_precedes_a_service_name_outside_of_it()
    {
        var names = new ContainerNames();
        names.SetTables([Table(Shared, "shared", Service("", 30, "db"), Service("one", 10, "one_db", "db"))]);
        names.Put(Container("client", "one", (Shared, 99, ["client"])), Records);
        names.Put(Container("other", "", (Shared, 97, ["other"])), Records);
        Assert.Equal("11", Last(names.Find("client", "db")));
        Assert.Equal("31", Last(names.Find("other", "db")));
    }

    [Fact]
    public void Task_without_a_stack_label_belongs_to_the_stack_of_its_service()
    {
        var names = new ContainerNames();
        names.SetTables([Table(Shared, "shared", Service("one", 10, "one_db", "db"), Service("two", 20, "two_db", "db"))]);
        names.Put(Container("client", "", (Shared, 22, ["two_db.1.x"])), Records);
        Assert.Equal("21", Last(names.Find("client", "db")));
    }

    [Fact]
    public void Names_follow_removed_services_and_renamed_aliases()
    {
        var names = new ContainerNames();
        var (one, two) = (Service("one", 10, "one_db", "db"), Service("two", 20, "two_db", "db"));
        names.Put(Container("client", "one", (Shared, 99, ["client"])), Records);
        names.SetTables([Table(Shared, "shared", one, two)]);
        Assert.Equal("11", Last(names.Find("client", "db")));
        names.SetTables([Table(Shared, "shared", Service("one", 10, "one_db", "database"), two)]);
        Assert.Equal("21", Last(names.Find("client", "db")));
        Assert.Equal("11", Last(names.Find("client", "database")));
        names.SetTables([]);
        Assert.Null(names.Find("client", "db"));
    }

    /// <summary>On a bridge network, and on an overlay network with containers that are not tasks.</summary>
    [Theory]
    [InlineData("bridge")]
    [InlineData(Shared)]
    public void Compose_projects_resolve_their_own_containers_first(string network)
    {
        var names = new ContainerNames();
        names.SetTables([
            Table(Shared, "shared") with
            {
                Endpoints = ImmutableSortedDictionary<string, NetworkEndpoint>
                    .Empty.Add("t1", new NetworkEndpoint { Addresses = ["10.0.1.41/24"], Names = ["one-db-1", "db"] })
                    .Add("t2", new NetworkEndpoint { Addresses = ["10.0.1.42/24"], Names = ["two-db-1", "db"] }),
            },
        ]);
        names.Put(Container("one-db-1", "/one", (network, 41, ["one-db-1", "db"])), Records);
        names.Put(Container("two-db-1", "/two", (network, 42, ["two-db-1", "db"])), Records);
        names.Put(Container("client", "/two", (network, 43, ["client"])), Records);
        names.Put(Container("stranger", "", (network, 44, ["stranger"])), Records);
        Assert.Equal("42", Last(names.Find("client", "db")));
        Assert.Equal("41 42", Last(names.Find("stranger", "db")));
        names.Remove("two-db-1");
        Assert.Contains("41", Last(names.Find("client", "db")), StringComparison.Ordinal);
    }

    /// <summary>
    /// Docker tries web.my.net on all networks, then web.my on network net, then web on network my.net.
    /// </summary>
    [Theory]
    [InlineData("dotted")]
    [InlineData(Own)]
    public void Names_with_dots_resolve_on_networks_with_dots(string network)
    {
        var names = new ContainerNames();
        names.SetTables([
            Table(Own, "my.net") with
            {
                Endpoints = ImmutableSortedDictionary<string, NetworkEndpoint>.Empty.Add(
                    "t1",
                    new NetworkEndpoint { Addresses = ["10.0.1.41/24"], Names = ["web", "v1.api"] }
                ),
            },
        ]);
        names.Put(Container("web", "", (network, 41, ["web", "v1.api"])), Records);
        Assert.All((string[])["web", "web.my.net", "v1.api", "v1.api.my.net"], name => Assert.Equal("41", Last(names.Find("web", name))));
        Assert.All((string[])["web.net", "web.my", "my.net", "api.my.net", ".my.net"], name => Assert.Null(names.Find("web", name)));
        Assert.Equal("web.my.net", names.NameOf("web", IPAddress.Parse("10.0.1.41")));
        names.Put(Container("whole", "", ("bridge", 42, ["web.my.net"])), Records);
        names.Put(Container("web", "", (network, 41, ["web"]), ("bridge", 43, ["web"])), Records);
        Assert.Equal("42", Last(names.Find("web", "web.my.net")));
    }

    [Fact]
    public void Names_of_a_removed_container_are_not_resolved()
    {
        var names = new ContainerNames();
        names.Put(Container("a", "", ("bridge", 41, ["a", "web"])), Records);
        names.Put(Container("b", "", ("bridge", 42, ["b", "WEB"])), Records);
        Assert.Equal("41 42", Last(names.Find("b", "web")));
        names.Remove("a");
        Assert.Equal("42", Last(names.Find("b", "web")));
        Assert.Null(names.Find("b", "a"));
        Assert.Null(names.NameOf("b", IPAddress.Parse("10.0.1.41")));
        names.Put(Container("b", "", ("bridge", 42, ["renamed"])), Records);
        Assert.Null(names.Find("b", "web"));
        Assert.Equal("renamed.net", names.NameOf("b", IPAddress.Parse("10.0.1.42")));
    }

    [Fact]
    public void Sandbox_file_of_an_earlier_version_has_no_stack()
    {
        const string recorded = """{"ContainerId":"web","Name":"web","Endpoints":[],"Requested":[],"Ports":[]}""";
        Assert.Equal("", JsonSerializer.Deserialize(recorded, SandboxJson.Default.ContainerSandbox)!.Stack);
    }

    private static readonly Dictionary<string, NetworkRecord> Records = new NetworkRecord[]
    {
        new()
        {
            Id = "bridge",
            Name = "net",
            Driver = "bridge",
            Created = default,
        },
        new()
        {
            Id = "dotted",
            Name = "my.net",
            Driver = "bridge",
            Created = default,
        },
        new()
        {
            Id = Shared,
            Name = "shared",
            Driver = "overlay",
            Created = default,
        },
        new()
        {
            Id = Own,
            Name = "own",
            Driver = "overlay",
            Created = default,
        },
    }.ToDictionary(record => record.Id);

    private static string Last(IReadOnlyList<IPAddress>? found) =>
        string.Join(' ', found!.Select(address => address.GetAddressBytes()[3]).Order());

    private static ContainerSandbox Container(string id, string stack, params (string Network, byte Address, string[] Names)[] connections)
    {
        var endpoints = connections.Select(connection => new BridgeEndpoint(id, connection.Network, "endpoint")
        {
            Address = new IPAddress([10, 0, 1, connection.Address]),
            Names = [.. connection.Names],
            MacText = "",
            LinkName = "",
        });
        return new ContainerSandbox(id, id, [.. endpoints], [], []) { Stack = stack };
    }

    /// <summary>
    /// A service with a virtual IP and two tasks, at the addresses first + 1 to first + 3. Only the first task is
    /// running.
    /// </summary>
    private static (string Stack, int First, string[] Names) Service(string stack, int first, params string[] names) =>
        (stack, first, names);

    private static NetworkTable Table(string id, string name, params (string Stack, int First, string[] Names)[] services) =>
        new()
        {
            Network = new Network
            {
                Id = id,
                Annotations = new Annotations { Name = name },
            },
            Services = services.ToImmutableSortedDictionary(
                service => service.Names[0],
                service => new NetworkService
                {
                    Stack = service.Stack,
                    Names = [.. service.Names],
                    VirtualIps = [$"10.0.1.{service.First + 1}"],
                }
            ),
            Endpoints = services
                .SelectMany(service => new[] { 1, 2 }.Select(slot => (service, slot)))
                .ToImmutableSortedDictionary(
                    pair => $"{pair.service.Names[0]}.{pair.slot}",
                    pair => new NetworkEndpoint
                    {
                        Addresses = [$"10.0.1.{pair.service.First + 1 + pair.slot}/24"],
                        Names = [$"{pair.service.Names[0]}.{pair.slot}.x"],
                        ServiceId = pair.service.Names[0],
                        IsServing = pair.slot == 1,
                    }
                ),
        };

    private static ContainerNames Source(NetworkTable table)
    {
        var source = new ContainerNames();
        source.SetTables([table]);
        var endpoint = new BridgeEndpoint("client", table.Network.Id, "endpoint")
        {
            Address = IPAddress.Parse("10.0.9.9"),
            MacText = "",
            LinkName = "eth0",
        };
        var records = new Dictionary<string, NetworkRecord> { [table.Network.Id] = OverlayRecord.Of(table) };
        source.Put(new ContainerSandbox("client", "client", [endpoint], [], []), records);
        return source;
    }

    private static IEnumerable<string> All(NetworkTable table) =>
        table
            .Services.Values.SelectMany(service => service.Names)
            .Concat(table.Endpoints.Values.SelectMany(endpoint => endpoint.Names))
            .SelectMany(name => (string[])[name, "tasks." + name, name + ".net"]);

    private static NetworkTable RandomTable(Random random)
    {
        string[] few = ["a", "b", "c", "d", "e"];
        string[] own = [.. few];
        random.Shuffle(own);
        var services = ImmutableSortedDictionary.CreateBuilder<string, NetworkService>(StringComparer.Ordinal);
        for (var number = 0; number < 3; number++)
        {
            services[$"s{number}"] = new NetworkService
            {
                Names = [own[number], .. random.GetItems(few, random.Next(3))],
                VirtualIps = random.Next(2) == 0 ? [$"10.0.1.{100 + number}"] : [],
            };
        }

        var endpoints = ImmutableSortedDictionary.CreateBuilder<string, NetworkEndpoint>(StringComparer.Ordinal);
        for (var number = 0; number < 8; number++)
        {
            var service = random.Next(4) is var chosen and < 3 ? $"s{chosen}" : "";
            endpoints[$"t{number}"] = new NetworkEndpoint
            {
                NodeId = "n1",
                Addresses = [$"10.0.1.{number + 2}/24"],
                Names = service.Length > 0 ? [$"task{number}"] : [$"container{number}", .. random.GetItems(few, random.Next(3))],
                ServiceId = service,
                IsServing = random.Next(2) == 0,
            };
        }

        return new NetworkTable
        {
            Network = new Network
            {
                Id = "network1234567",
                Annotations = new Annotations { Name = "net" },
            },
            Services = services.ToImmutable(),
            Endpoints = endpoints.ToImmutable(),
        };
    }
}

using Swarm.Manager.Allocation;
using Swarm.Manager.Control;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Allocation;

public sealed class AllocationTests : AllocationScenario
{
    [Fact]
    public void Service_and_each_of_its_tasks_get_an_address_on_every_network()
    {
        Network("one", "10.1.0.0/24");
        Network("two", "10.2.0.0/24", ipv6: true);
        var service = Service("web", 3, ["one", "two"], new PortConfig { TargetPort = 80 });

        var addresses = Running
            .SelectMany(task => task.Networks)
            .Concat(Vips(service))
            .SelectMany(attachment => attachment.Addresses)
            .ToList();
        Assert.All(Running, task => Assert.Equal(["one", "two", Ingress.Id], task.Networks.Select(attachment => attachment.NetworkId)));
        Assert.All(Running, task => Assert.Equal([1, 2, 1], task.Networks.Select(attachment => attachment.Addresses.Length)));
        Assert.Equal(3, Running.Count());
        Assert.Equal(addresses.Count, addresses.Distinct().Count());
        var endpoint = Cluster.View.Services.Find("web")!.Endpoint;
        Assert.Equal(["one", "two", "two", Ingress.Id], endpoint.VirtualIps.Select(one => one.NetworkId));
        Assert.Equal(30000, endpoint.Ports.Single().PublishedPort);
    }

    [Fact]
    public void Task_on_a_node_local_network_is_attached_without_an_address()
    {
        Cluster.Write(transaction =>
            transaction.Create(
                new Network
                {
                    Id = "own",
                    Annotations = new Annotations { Name = "own" },
                    Driver = new DriverConfig { Name = "macvlan" },
                }
            )
        );
        Network("one", "10.1.0.0/24");
        var service = Service("web", 2, ["own", "one"]);
        Assert.Equal(2, Running.Count());
        Assert.All(Running, task =>
            Assert.Equal([("own", 0), ("one", 1)], task.Networks.Select(attachment => (attachment.NetworkId, attachment.Addresses.Length)))
        );
        Assert.Equal(["one"], Vips(service).Select(attachment => attachment.NetworkId));
        Cluster.ChangeLeader();
        Update("web", spec => spec with { Replicas = 3 });
        Assert.Equal(3, Running.Count());
    }

    [Fact]
    public void Task_without_a_free_address_explains_the_wait_and_continues_when_one_is_released()
    {
        // Of eight addresses, four are taken: the network's, the gateway's, the broadcast address, and one for the
        // service.
        Network("small", "10.1.0.0/29");
        Service("web", 6, ["small"]);
        Assert.Equal(4, Running.Count());
        var waiting = Cluster.View.Tasks.Where(task => task.Status.State == TaskState.New).ToList();
        Assert.Equal(2, waiting.Count);
        Assert.All(waiting, task =>
            Assert.Equal("waiting for a free address: network small (10.1.0.0/29) has none left", task.Status.Error)
        );
        Service("later", 1, ["small"]);
        Assert.Contains("has none left", Cluster.View.TasksOfService("later").Single().Status.Error);

        Update("web", spec => spec with { Replicas = 1 });
        Assert.Equal("", Cluster.View.TasksOfService("later").Single().Status.Error);
        Assert.Equal(2, Running.Count());
    }

    [Fact]
    public void Network_with_several_subnets_assigns_from_the_first_with_free_addresses()
    {
        // Five of eight addresses are free in each subnet; the service has one.
        Network("one", "10.1.0.0/29", "10.2.0.0/29");
        Service("web", 6, ["one"]);
        Assert.Equal(["10.1.0.3/29", "10.1.0.4/29", "10.1.0.5/29", "10.1.0.6/29", "10.2.0.2/29", "10.2.0.3/29"], Addresses("web"));
        Cluster.ChangeLeader();
        Attach("a", "10.2.0.6");
        Attach("b", "10.2.0.2");
        Assert.Equal(["10.2.0.6/29"], Cluster.View.Tasks.Find("a")!.Networks.Single().Addresses.ToArray());
        Assert.Null(Cluster.View.Tasks.Find("b")); // rejected and deleted
        Update("web", spec => spec with { Replicas = 9 });
        Assert.Equal(8, Running.Count(task => task.ServiceId == "web"));
        var waiting = Cluster.View.TasksOfService("web").Single(task => task.Status.State == TaskState.New);
        Assert.Equal("waiting for a free address: network one (10.1.0.0/29, 10.2.0.0/29) has none left", waiting.Status.Error);
        Cluster.Write(transaction => transaction.Delete(Cluster.View.Tasks.Find("a")!));
        CatchUp();
        Assert.Contains("10.2.0.6/29", Addresses("web"));
    }

    [Fact]
    public void Released_addresses_are_not_reused_at_once_even_after_a_change_of_leader()
    {
        Network("one", "10.1.0.0/28");
        Service("web", 2, ["one"]);
        Assert.Equal(["10.1.0.3/28", "10.1.0.4/28"], Addresses("web"));
        Update("web", spec => spec with { Replicas = 0 });
        Cluster.ChangeLeader();
        Update("web", spec => spec with { Replicas = 2 });
        Assert.Equal(["10.1.0.5/28", "10.1.0.6/28"], Addresses("web"));
    }

    [Fact]
    public void Next_leader_knows_all_assigned_addresses()
    {
        Network("small", "10.1.0.0/29");
        Service("web", 3, ["small"]);
        Cluster.ChangeLeader();
        Service("more", 3, ["small"]);
        var held = Cluster
            .View.Tasks.Where(task => !task.Status.State.IsTerminal())
            .SelectMany(task => task.Networks)
            .Concat(Cluster.View.Services.SelectMany(service => Vips(service)))
            .SelectMany(attachment => attachment.Addresses)
            .ToList();
        Assert.Equal(held.Count, held.Distinct().Count());
        Assert.Equal(5, held.Count);
    }

    [Fact]
    public async Task Deposed_leader_cannot_assign_addresses_of_its_successor()
    {
        Network("one", "10.1.0.0/24");
        using var watch = Cluster.Store.Watch();
        var former = StartLoop();
        var successor = StartLoop();
        foreach (var id in (string[])["a", "b"])
        {
            Cluster.Write(transaction =>
                transaction.Create(
                    new Service
                    {
                        Id = id,
                        Spec = new ServiceSpec
                        {
                            Annotations = new Annotations { Name = id },
                            Replicas = 0,
                            Task = new TaskSpec { Networks = [new NetworkAttachmentConfig { Target = "one" }] },
                        },
                    }
                )
            );
        }

        // Each leader sees only one of the services, so neither knows what the other assigns.
        var formerBatch = Decide(former);
        var successorBatch = Decide(successor);
        Assert.True((await Cluster.Store.CommitAsync(successorBatch.Transaction, CancellationToken.None)).IsCommitted);
        var refused = await Cluster.Store.CommitAsync(formerBatch.Transaction, CancellationToken.None);
        Assert.Equal((CommitStatus.Conflict, "one"), (refused.Status, refused.ObjectId));

        AllocationLoop StartLoop()
        {
            var loop = new AllocationLoop(new Random(3));
            loop.Reset(Cluster.View, TimeSpan.Zero);
            return loop;
        }

        ChangeBatch Decide(AllocationLoop loop)
        {
            var commit = Assert.IsType<StoreCommit>(watch.TryRead());
            loop.Observe(commit);
            var batch = new ChangeBatch(StoreTransaction.MaxChanges);
            loop.Decide(Cluster.View, batch, Cluster.Time.GetUtcNow(), TimeSpan.Zero);
            return batch;
        }
    }

    [Fact]
    public void Standalone_container_is_attached_at_once_with_the_requested_address_or_rejected()
    {
        Network("one", "10.1.0.0/29");
        Attach("a", "10.1.0.5");
        Attach("b", "10.1.0.5");
        Attach("c", "");
        Assert.Equal(["10.1.0.5/29"], Cluster.View.Tasks.Find("a")!.Networks.Single().Addresses.ToArray());
        Assert.Equal(TaskState.Running, Cluster.View.Tasks.Find("c")!.Status.State);

        // The reaper has deleted the rejected attachment.
        Assert.Null(Cluster.View.Tasks.Find("b"));
    }

    [Fact]
    public async Task Allocator_assigns_addresses_from_the_pools_of_a_created_network()
    {
        var control = new NetworkControl(Cluster.Store, new IdSource(new Random(3)));
        var created = await control.CreateAsync(
            new Network
            {
                Annotations = new Annotations { Name = "created" },
                RequestedPools = [new NetworkPool { Subnet = "10.9.0.0/24", Range = "10.9.0.128/30" }],
            },
            CancellationToken.None
        );
        Service("web", 2, [created.Id]);
        Assert.Equal(["10.9.0.129/24", "10.9.0.130/24"], Addresses("web"));
        Assert.Equal("10.9.0.128/24", Cluster.View.Services.Find("web")!.Endpoint.VirtualIps.Single().Address);
    }
}

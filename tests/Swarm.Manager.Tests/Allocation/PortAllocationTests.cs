using Swarm.Manager.Allocation;
using Swarm.Model;

namespace Swarm.Manager.Tests.Allocation;

/// <summary>Checks published ports, and the ingress network that serves them.</summary>
public sealed class PortAllocationTests : AllocationScenario
{
    [Fact]
    public void New_cluster_has_an_ingress_network_with_an_address_on_every_node()
    {
        Cluster.Node("node1");
        Cluster.Settle();
        Assert.Equal(
            ("ingress", "10.255.224.0/19", "10.255.224.1", 4097),
            (Ingress.Annotations.Name, Ingress.Pools[0].Subnet, Ingress.Pools[0].Gateway, Ingress.Vni)
        );
        Assert.Equal(
            ["10.255.224.2/19", "10.255.224.3/19"],
            Cluster.View.Nodes.SelectMany(node => node.Networks.Single().Addresses).Order()
        );
    }

    [Fact]
    public void Only_the_ports_of_an_earlier_version_pass_the_firewall_and_they_do_until_they_are_removed()
    {
        var (mesh, host) = (
            new PortConfig { TargetPort = 80, PublishedPort = 8080 },
            new PortConfig
            {
                TargetPort = 53,
                PublishedPort = 53,
                PublishMode = PublishMode.Host,
            }
        );
        Service("web", 1, [], mesh, host);
        Assert.Equal("8080 53; 53", Guarded());
        var web = Cluster.View.Services.Find("web")!;
        Cluster.Write(transaction => transaction.Update(web with { EarlierPorts = null }));

        Publish(mesh with { TargetPort = 81 }, host, mesh with { PublishedPort = 8081 }, host with { TargetPort = 54, PublishedPort = 54 });
        Assert.Equal("8081 54; 54", Guarded());

        Publish();
        Publish(mesh, host);
        Assert.Equal("8080 53; 53", Guarded());

        void Publish(params PortConfig[] ports)
        {
            Update("web", spec => spec with { Endpoint = new EndpointSpec { Ports = [.. ports] } });
            Cluster.Time.Advance(TimeSpan.FromMinutes(1));
            Cluster.Settle();
        }

        string Guarded()
        {
            var now = Cluster.View.Services.Find("web")!;
            return $"{Numbers(GuardedPorts.Among(now.Endpoint.Ports, now))}; {Numbers(Running.Single().GuardedPorts)}";
        }

        static string Numbers(IEnumerable<PortConfig> ports) => string.Join(' ', ports.Select(port => port.PublishedPort));
    }

    [Fact]
    public void Earlier_port_that_has_been_limited_obeys_the_firewall_afterwards()
    {
        var port = new PortConfig { TargetPort = 80, PublishedPort = 8080 };
        var web = Service("web", 1, [], port);
        web = Cluster.View.Services.Find(web.Id)!;
        Cluster.Write(transaction => transaction.Update(web with { EarlierPorts = null }));

        foreach (var clients in (string[])["10.0.0.0/8", "none"])
        {
            Update("web", spec =>
                spec with
                {
                    Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.SetItem("swarm.ingress.allow", clients) },
                }
            );
        }

        Assert.Equal([port], GuardedPorts.Among([port], Cluster.View.Services.Find("web")!).ToArray());
    }

    [Fact]
    public void Removed_ingress_network_is_not_recreated()
    {
        Cluster.Write(transaction => transaction.Delete(Ingress));
        Cluster.Settle();
        Assert.Empty(Cluster.View.Networks);
        Assert.All(Cluster.View.Nodes, node => Assert.Empty(node.Networks));
    }

    [Fact]
    public void Virtual_ips_and_dynamic_ports_survive_updates_and_are_released_with_their_entries()
    {
        Network("one", "10.1.0.0/24");
        Network("two", "10.2.0.0/24");
        Service("web", 1, ["one"], new PortConfig { TargetPort = 80 });
        var before = Cluster.View.Services.Find("web")!.Endpoint;
        Update("web", spec =>
            spec with
            {
                Task = spec.Task with
                {
                    Networks = [new NetworkAttachmentConfig { Target = "one" }, new NetworkAttachmentConfig { Target = "two" }],
                },
                Endpoint = new EndpointSpec { Ports = [new PortConfig { TargetPort = 81 }, new PortConfig { TargetPort = 80 }] },
            }
        );
        var after = Cluster.View.Services.Find("web")!.Endpoint;
        Assert.Equal(before.VirtualIps, after.VirtualIps.Where(one => one.NetworkId != "two"));
        Assert.Equal([30001, 30000], after.Ports.Select(port => port.PublishedPort));
        Update("web", spec => spec with { Endpoint = new EndpointSpec { Mode = ResolutionMode.DnsRoundRobin } });
        Assert.Empty(Cluster.View.Services.Find("web")!.Endpoint.VirtualIps);
        Assert.Equal(["one", "two"], Assert.Single(Running).Networks.Select(attachment => attachment.NetworkId));
    }

    [Fact]
    public void Open_ports_are_dynamic_beside_chosen_ones_of_the_same_target()
    {
        var open = new PortConfig { TargetPort = 80 };
        Service("web", 1, [], open with { PublishedPort = 5005 }, open with { PublishedPort = 5006 }, open, open);
        Assert.Equal([5005, 5006, 30000, 30001], Ports());
        Update("web", spec => spec with { Replicas = 2 });
        Assert.Equal([5005, 5006, 30000, 30001], Ports());

        IEnumerable<int> Ports() => Cluster.View.Services.Find("web")!.Endpoint.Ports.Select(port => port.PublishedPort);
    }

    [Fact]
    public void Published_port_belongs_to_one_service_while_another_waits_for_it()
    {
        var port = new PortConfig { TargetPort = 80, PublishedPort = 8080 };
        Service("first", 1, [], port);
        Service("second", 1, [], port);
        Assert.Equal(
            "port '8080' is already in use by service 'first' (first) as an ingress port",
            Cluster.View.TasksOfService("second").Single().Status.Error
        );
        Cluster.Write(transaction => transaction.Update(Cluster.View.Services.Find("first")! with { PendingDelete = true }));
        CatchUp();
        Assert.Equal("second", Assert.Single(Running).ServiceId);
        Assert.Equal(8080, Cluster.View.Services.Find("second")!.Endpoint.Ports.Single().PublishedPort);
    }

    [Fact]
    public void First_published_port_replaces_tasks_to_attach_them_to_the_ingress_network_but_further_ports_do_not()
    {
        var service = Service("web", 1, []);
        var bare = Assert.Single(Running);
        Update("web", spec =>
            spec with
            {
                Endpoint = new EndpointSpec { Ports = [new PortConfig { TargetPort = 80, PublishedPort = 8080 }] },
            }
        );
        var published = Assert.Single(Running);
        Assert.NotEqual(bare.Id, published.Id);
        Assert.Equal(Ingress.Id, published.Networks.Single().NetworkId);
        Update("web", spec =>
            spec with
            {
                Endpoint = new EndpointSpec { Ports = [new PortConfig { TargetPort = 80, PublishedPort = 8081 }] },
            }
        );
        Assert.Equal(published.Id, Assert.Single(Running).Id);
        Assert.Equal(8081, Cluster.View.Services.Find(service.Id)!.Endpoint.Ports.Single().PublishedPort);
    }
}

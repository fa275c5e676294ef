using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Reaping;
using Swarm.Manager.Scheduling;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Allocation;

/// <summary>A cluster of one node with the loops that assign addresses and ports.</summary>
public abstract class AllocationScenario
{
    private protected readonly LoopDriver Cluster = new(
        new FakeTimeProvider(),
        new OrchestrationLoop(new Random(1)),
        new AllocationLoop(new Random(2)),
        new SchedulingLoop(),
        new ReapingLoop()
    );

    protected AllocationScenario()
    {
        Cluster.Write(transaction => transaction.Create(new Cluster { Id = "cluster" }));
        Cluster.Node("node0");
        Cluster.Settle();
    }

    private protected IEnumerable<SwarmTask> Running => Cluster.View.Tasks.Where(task => task.Status.State == TaskState.Running);

    private protected Network Ingress => Cluster.View.Networks.Single(network => network.Ingress);

    private protected void Attach(string id, string requestedAddress)
    {
        Cluster.Write(transaction =>
            transaction.Create(
                new SwarmTask
                {
                    Id = id,
                    NodeId = "node0",
                    DesiredState = TaskState.Running,
                    Spec = new TaskSpec
                    {
                        Attached = new AttachedContainer
                        {
                            ContainerId = "c-" + id,
                            Asked = requestedAddress.Length > 0 ? [requestedAddress] : [],
                        },
                        Networks = [new NetworkAttachmentConfig { Target = "one" }],
                    },
                }
            )
        );
        Cluster.Settle();
    }

    private protected void Network(string id, string subnet, string? second = null, bool ipv6 = false)
    {
        var pools = ((string?[])[subnet, second])
            .OfType<string>()
            .Select(one => new NetworkPool { Subnet = one, Gateway = one.Replace("0/", "1/").Split('/')[0] })
            .ToImmutableArray();
        Cluster.Write(transaction =>
            transaction.Create(
                new Network
                {
                    Id = id,
                    Annotations = new Annotations { Name = id },
                    EnableIPv6 = ipv6,
                    Pools = ipv6 ? [.. pools, new NetworkPool { Subnet = "fd00::/64", Gateway = "fd00::1" }] : pools,
                }
            )
        );
    }

    private protected Service Service(string id, ulong replicas, string[] networks, params PortConfig[] ports)
    {
        Cluster.Write(transaction =>
            transaction.Create(
                new Service
                {
                    Id = id,
                    Spec = new ServiceSpec
                    {
                        Annotations = new Annotations { Name = id },
                        Replicas = replicas,
                        Task = new TaskSpec
                        {
                            Networks = [.. networks.Select(network => new NetworkAttachmentConfig { Target = network })],
                        },
                        Endpoint = new EndpointSpec { Ports = [.. ports] },
                    },
                }
            )
        );
        CatchUp();
        return Cluster.View.Services.Find(id)!;
    }

    private protected void Update(string id, Func<ServiceSpec, ServiceSpec> change)
    {
        var service = Cluster.View.Services.Find(id)!;
        Cluster.Write(transaction =>
            transaction.Update(
                service with
                {
                    Spec = change(service.Spec),
                    PreviousSpec = service.Spec,
                    SpecVersion = service.Meta.Version,
                    UpdateStatus = null,
                }
            )
        );
        for (var round = 0; round < 5; round++)
        {
            CatchUp();
            Cluster.Time.Advance(TimeSpan.FromSeconds(6));
        }
    }

    private protected void CatchUp()
    {
        for (var round = 0; round < 3; round++)
        {
            Cluster.Settle();
            Cluster.AgentsCatchUp();
        }

        Cluster.Settle();
    }

    /// <summary>Lets one loop of a new leader decide before all others. Returns whether it has changed anything.</summary>
    private protected bool DecideAlone(ControlLoop loop)
    {
        var batch = new ChangeBatch(StoreTransaction.MaxChanges);
        loop.Reset(Cluster.View, TimeSpan.Zero);
        loop.Decide(Cluster.View, batch, Cluster.View.Now, TimeSpan.Zero);
        if (!batch.IsEmpty)
        {
            Cluster.Write(_ => batch.Transaction);
        }

        return !batch.IsEmpty;
    }

    private protected IEnumerable<string> Addresses(string service) =>
        Running
            .Where(task => task.ServiceId == service)
            .SelectMany(task => task.Networks)
            .SelectMany(attachment => attachment.Addresses)
            .Order(StringComparer.Ordinal);

    private protected static IEnumerable<NetworkAttachment> Vips(Service service) =>
        service.Endpoint.VirtualIps.Select(one => new NetworkAttachment { NetworkId = one.NetworkId, Addresses = [one.Address] });
}

using Swarm.Model;

namespace Swarm.Manager.Tests.Allocation;

/// <summary>The room in the ingress network of a new cluster.</summary>
public sealed class CapacityTests : AllocationScenario
{
    private const int Many = 1000;

    [Fact]
    public void Thousand_sites_and_a_thousand_published_replicas_all_get_addresses()
    {
        foreach (var name in Enumerable.Range(0, Many).Select(number => $"site{number}"))
        {
            var labels = new Annotations().Labels.Add(SiteLabels.Name, $"{name}.test").Add(SiteLabels.Port, "80");
            var spec = new ServiceSpec
            {
                Annotations = new Annotations { Name = name, Labels = labels },
                Replicas = 1,
            };
            Cluster.Write(transaction => transaction.Create(new Service { Id = name, Spec = spec }));
        }

        Service("web", Many, [], new PortConfig { TargetPort = 80, PublishedPort = 8080 });

        var attachments = Running.SelectMany(task => task.Networks).Where(one => one.NetworkId == Ingress.Id);
        Assert.Equal(2 * Many, attachments.SelectMany(one => one.Addresses).Distinct().Count());
    }
}

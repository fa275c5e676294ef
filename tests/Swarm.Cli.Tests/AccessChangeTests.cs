using Swarm.Api.Wire;
using Swarm.Cli.Services;

namespace Swarm.Cli.Tests;

public sealed class AccessChangeTests
{
    [Fact]
    public void Upgrade_check_lists_the_services_with_an_unguarded_entrance()
    {
        var ports = new EndpointSpec { Ports = [new() { PublishedPort = 8080, TargetPort = 80 }] };
        var changes = AccessChanges.Of([
            Spec("web", ("swarm.http", "a.test"), ("swarm.http.users", "staff")) with
            {
                EndpointSpec = ports,
            },
            Spec("api", ("swarm.http", "a.test/api")),
            Spec("blog", ("swarm.http", "b.test")),
        ]);
        Assert.Collection(
            changes,
            change => Assert.Matches("^web .* port 8080/tcp leads past", $"{change.Service} {change.Text}"),
            change => Assert.Matches("^api .* a.test/api lacks the protection", $"{change.Service} {change.Text}")
        );
    }

    private static ServiceSpec Spec(string name, params (string Name, string? Value)[] labels) =>
        new() { Name = name, Labels = labels.ToDictionary() };
}

using Swarm.Api.Wire;
using Swarm.Cli.Nodes;

namespace Swarm.Cli.Tests;

public sealed class NodeTextTests
{
    [Fact]
    public void Reservations_are_shown_against_the_capacity() =>
        Assert.Contains(
            "Reserved:\n CPUs:\t\t\t0.5 (25.0%)\n Memory:\t\t768MiB (75.0%)\n",
            Describe(new Resources { NanoCPUs = 500_000_000, MemoryBytes = 768 << 20 }),
            StringComparison.Ordinal
        );

    [Fact]
    public void Daemon_that_tells_no_reservations_is_not_said_to_have_none() =>
        Assert.DoesNotContain("Reserved", Describe(reserved: null), StringComparison.Ordinal);

    [Fact]
    public async Task Inspect_of_any_kind_does_not_call_an_ambiguous_node_missing()
    {
        await using var engine = await FakeEngine.AnsweringAsync(400, """{"message": "node web is ambiguous"}""");

        var run = await ClientRun.OfAsync("swarm", ["--host", engine.Client.Endpoint.Text, "inspect", "web"]);

        Assert.Contains("node web is ambiguous", run.Error, StringComparison.Ordinal);
    }

    private static string Describe(Resources? reserved)
    {
        var capacity = new Resources { NanoCPUs = 2_000_000_000, MemoryBytes = 1 << 30 };
        var node = new Node
        {
            Description = new() { Resources = capacity },
            Status = new() { Reserved = reserved },
        };
        return NodeText.Describe(node, TimeZoneInfo.Utc);
    }
}

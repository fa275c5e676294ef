using Swarm.Chaos.Faults;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Tests.Faults;

public sealed class TargetTests
{
    private static readonly StackTask[] Tasks =
    [
        Running("web", 1, "w1", "10.0.1.3"),
        Running("db", 1, "w1", "10.0.1.30"),
        Running("db", 2, "w2", "10.0.1.31"),
    ];

    [Theory]
    [InlineData("task", "10.0.1.31\n6379\n", "task of db.2")]
    [InlineData("node", """{"leader":"http://10.0.1.30:2380"}""", "node of db.1")]
    [InlineData("task of db", "web says: w1.", "task of db.1")]
    [InlineData("nodes of db", "app_db", "nodes of db.1, db.2")]
    [InlineData("task", "(nil)", null)]
    public void Output_of_a_command_names_the_target(string target, string output, string? narrowed) =>
        Assert.Equal(narrowed, NamedTarget.Narrow(target, output, Tasks, service => ["app_" + service]));

    [Theory]
    [InlineData("worker", "w1", "node of db.1")]
    [InlineData("node of web", "w1", "node of web.1")]
    [InlineData("majority", "w1 w2", "nodes of db.1, db.2")]
    [InlineData("leader", "m1", "leader")]
    [InlineData("nodes", "w1 w2", "nodes")]
    public void Node_that_was_hit_is_named_by_its_task_with_data(string target, string nodes, string exact) =>
        Assert.Equal(exact, FaultReach.Exact(target, [], nodes.Split(' '), Tasks, [new StackService("db", 2, false) { Data = ["/data"] }]));

    [Fact]
    public void Power_cut_does_not_count_for_data_in_a_bind_mount()
    {
        using var folder = new StackFolder("services: { db: { image: db, volumes: ['/db:/var/lib/db', './own:/data'] } }");
        var services = folder.Stack.Services.Select(ServiceDescription.Of).ToList();
        ServiceHit[] hits = [new("db", 1, 1)];
        Assert.Equal(
            "it spared the bind mount /var/lib/db of db: use a volume",
            FaultReach.Spared(FaultCatalog.Find("power-cut", null)!, hits, services)
        );
        Assert.Null(FaultReach.Spared(FaultCatalog.Find("kill", null)!, hits, services));
    }

    private static StackTask Running(string service, ulong slot, string node, string address) =>
        new($"t{service}{slot}", service, slot, node, "c", "running", [address], null);
}

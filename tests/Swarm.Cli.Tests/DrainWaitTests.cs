using Microsoft.AspNetCore.Http;

namespace Swarm.Cli.Tests;

public sealed class DrainWaitTests
{
    [Fact]
    public async Task Error_of_a_successor_that_was_withdrawn_earlier_is_not_printed()
    {
        const string node = """{"ID":"w1","Version":{"Index":1},"Spec":{"Availability":"drain"}}""";
        const string tasks = """
            [{"ID":"b","Name":"web.w1.b","DesiredState":"shutdown","Status":{"State":"rejected","Err":"an old typo"}},
             {"ID":"a","Name":"web.w1.a","NodeID":"w1","DesiredState":"running","Status":{"State":"running"}}]
            """;
        var lists = new Queue<string>([tasks, tasks, "[]"]);
        await using var engine = await FakeEngine.StartAsync(context =>
            context.Response.WriteAsync(context.Request.Path.Value!.EndsWith("/tasks", StringComparison.Ordinal) ? lists.Dequeue() : node)
        );

        var command = $"--config /nonexistent -H {engine.Client.Endpoint.Text} node update --availability drain --wait w1";
        var run = await ClientRun.OfAsync("swarm", command.Split(' '));

        Assert.Equal((0, "web.w1 is still on the node\n"), (run.Status, run.Error));
    }
}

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
            context.Response.WriteAsync(
                Path.GetFileName(context.Request.Path.Value) switch
                {
                    "tasks" => lists.Dequeue(),
                    "services" => "[]",
                    _ => node,
                }
            )
        );

        var command = $"--config /nonexistent -H {engine.Client.Endpoint.Text} node update --availability drain --wait w1";
        var run = await ClientRun.OfAsync("swarm", command.Split(' '));

        Assert.Equal((0, "web.w1 is still on the node\n"), (run.Status, run.Error));
    }

    /// <summary>The list of tasks is read before the drain, and then in each poll.</summary>
    [Theory]
    [InlineData("true", "shutdown", false)]
    [InlineData("true", "failed", true)]
    [InlineData("null", "shutdown", true)]
    public async Task Moved_task_is_watched_only_if_it_has_crashed_or_its_revision_is_not_stable(
        string isStable,
        string end,
        bool isWatched
    )
    {
        const string node = """{"ID":"w1","Version":{"Index":1},"Spec":{"Availability":"drain"}}""";
        var lists = new Queue<string>([
            $"[{TaskOf("a", "w1", "running", "running")}]",
            $"[{TaskOf("b", "w2", "shutdown", end)},{TaskOf("c", "w2", "running", "running")}]",
            "[]",
        ]);
        await using var engine = await FakeEngine.StartAsync(context =>
            context.Response.WriteAsync(
                Path.GetFileName(context.Request.Path.Value) switch
                {
                    "tasks" => lists.Dequeue(),
                    "services" => $$"""[{"ID":"web","IsStable":{{isStable}}}]""",
                    _ => node,
                }
            )
        );

        var command = $"--config /nonexistent -H {engine.Client.Endpoint.Text} node update --availability drain --wait w1";
        var run = await ClientRun.OfAsync("swarm", command.Split(' '));

        Assert.Equal((0, isWatched), (run.Status, lists.Count == 0));

        static string TaskOf(string id, string node, string desired, string state) =>
            $$$"""
            {"ID":"{{{id}}}","ServiceID":"web","Slot":1,"NodeID":"{{{node}}}",
             "DesiredState":"{{{desired}}}","Status":{"State":"{{{state}}}"}}
            """;
    }
}

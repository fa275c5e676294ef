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

    /// <summary>The tasks are listed before the drain, and then in each poll. A third list shows that the command has watched.</summary>
    [Theory]
    [InlineData(1, 0, 2, false)]
    [InlineData(1, 0, 1, true)]
    [InlineData(1, 1, 2, true)]
    [InlineData(2, 0, 2, true)]
    public async Task Moved_task_is_watched_only_if_it_is_alone_or_has_crashed_or_is_not_stable(
        int revision,
        int restarts,
        int replicas,
        bool isWatched
    )
    {
        const string node = """{"ID":"w1","Version":{"Index":1},"Spec":{"Availability":"drain"}}""";
        var elsewhere = Enumerable.Range(1, replicas).Select(slot => TaskOf(slot, "w2"));
        var lists = new Queue<string>([$"[{TaskOf(1, "w1")}]", $"[{string.Join(',', elsewhere)}]", "[]"]);
        await using var engine = await FakeEngine.StartAsync(context =>
            context.Response.WriteAsync(
                Path.GetFileName(context.Request.Path.Value) switch
                {
                    "tasks" => lists.Dequeue(),
                    "services" => """[{"ID":"web","Revision":1,"IsStable":true}]""",
                    _ => node,
                }
            )
        );

        var command = $"--config /nonexistent -H {engine.Client.Endpoint.Text} node update --availability drain --wait w1";
        var run = await ClientRun.OfAsync("swarm", command.Split(' '));

        Assert.Equal((0, isWatched), (run.Status, lists.Count == 0));

        string TaskOf(int slot, string nodeId) =>
            $$"""
                {"ID":"{{nodeId}}-{{slot}}","ServiceID":"web","Slot":{{slot}},"NodeID":"{{nodeId}}","Revision":{{revision}},
                 "Status":{"State":"running"},"DesiredState":"running","Restarts":{{restarts}} }
                """;
    }
}

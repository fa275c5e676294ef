using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace Swarm.Cli.Tests;

/// <summary>Runs commands that wait for a service which never gets a running task.</summary>
public sealed class WaitingOutputTests
{
    private const string Service = """
        {"ID":"id1","Version":{"Index":1},
         "Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":1}},"TaskTemplate":{"ContainerSpec":{"Image":"busybox"}}}}
        """;

    [Theory]
    [InlineData("service create --no-resolve-image busybox", "id1")]
    [InlineData("service update --force web", "web")]
    [InlineData("service rollback web", "web")]
    [InlineData("service scale web=1", "web scaled to 1")]
    public async Task Lines_appear_while_the_command_waits(string command, string first)
    {
        await using var engine = await FakeEngine.StartAsync(context =>
            context.Response.WriteAsync(context.Request.Path.Value!.EndsWith("/tasks", StringComparison.Ordinal) ? "[]" : Service)
        );
        var pipe = new Pipe();
        using var output = new StreamReader(pipe.Reader.AsStream());
        using var interrupt = new CancellationTokenSource();
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var running = new CommandLine("swarm", []).RunAsync(
            ["--config", "/nonexistent", "-H", engine.Client.Endpoint.Text, .. command.Split(' ')],
            new StandardStreams(Stream.Null, pipe.Writer.AsStream(), Stream.Null),
            TimeProvider.System,
            interrupt.Token
        );
        try
        {
            Assert.Equal(first, await output.ReadLineAsync(deadline.Token));
            Assert.Equal("overall progress: 0 out of 1 tasks", await output.ReadLineAsync(deadline.Token));
            Assert.False(running.IsCompleted);
        }
        finally
        {
            await interrupt.CancelAsync();
            await running;
        }
    }

    [Fact]
    public async Task Failed_check_in_an_update_is_not_blamed_on_missing_peers()
    {
        const string service = """
            {"ID":"id1","Version":{"Index":1},"UpdateStatus":{"State":"paused","Message":"update paused"},
             "Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":2}},
             "TaskTemplate":{"Networks":[{"Target":"net"}],"ContainerSpec":{"Image":"busybox"}}}}
            """;
        const string tasks = """
            [{"ID":"t1","Slot":1,"DesiredState":"shutdown","Status":{"State":"failed","Obstacle":"Unhealthy","Err":"unhealthy container"}}]
            """;
        await using var engine = await FakeEngine.StartAsync(context =>
            context.Response.WriteAsync(context.Request.Path.Value!.EndsWith("/tasks", StringComparison.Ordinal) ? tasks : service)
        );
        using var errors = new MemoryStream();

        await new CommandLine("swarm", []).RunAsync(
            ["--config", "/nonexistent", "-H", engine.Client.Endpoint.Text, "service", "update", "--force", "web"],
            new StandardStreams(Stream.Null, Stream.Null, errors),
            TimeProvider.System,
            TestContext.Current.CancellationToken
        );

        var text = System.Text.Encoding.UTF8.GetString(errors.ToArray());
        Assert.Contains("update paused", text);
        Assert.DoesNotContain("swarm.discovery", text);
    }
}

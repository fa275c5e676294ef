using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace Swarm.Cli.Tests;

/// <summary>Runs commands that never end, because the service gets no task.</summary>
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
}

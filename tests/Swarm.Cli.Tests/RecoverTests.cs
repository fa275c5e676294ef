using Microsoft.AspNetCore.Http;
using Swarm.Cli.OwnCommands;
using Swarm.Cli.OwnCommands.Cluster;

namespace Swarm.Cli.Tests;

public sealed class RecoverTests
{
    [Theory]
    [InlineData(403, "", false, "may not ask the others: no such route")]
    [InlineData(403, "--force", true, "Swarm recovered")]
    public async Task Recovery_without_asking_needs_force(int status, string flags, bool recovers, string text)
    {
        await using var engine = await FakeEngine.StartAsync(context =>
        {
            var isInit = context.Request.Path.Value!.EndsWith("/swarm/init", StringComparison.Ordinal);
            context.Response.StatusCode = isInit ? 200 : status;
            context.Response.ContentType = "application/json";
            return context.Response.WriteAsync(isInit ? "\"node1\"" : """{"message":"no such route"}""");
        });
        using var output = new StringWriter();
        var cli = new CliContext(output, output, TimeProvider.System, _ => engine.Client);
        var command = RecoverCommand.Build(cli);
        command.Add(cli.Host);

        await command.Parse(flags).InvokeAsync();

        Assert.Contains(text, output.ToString(), StringComparison.Ordinal);
        Assert.Equal(recovers, engine.Requests.Any(request => request.Method == "POST"));
    }
}

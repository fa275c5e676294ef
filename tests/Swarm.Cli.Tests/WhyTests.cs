using Microsoft.AspNetCore.Http;

namespace Swarm.Cli.Tests;

public sealed class WhyTests : CommandTest
{
    private const string Entry = """{"Lacks":["w1: paused"],"Node":"","Remedies":["activate w1"],"Tasks":["web.1"],"Text":"web.1 waits"}""";

    [Theory]
    [InlineData("service why web", "web.1 waits\n  w1: paused\n  activate w1\n")]
    [InlineData("service why --format json web", Entry + "\n")]
    public async Task Command_prints_the_sentences_of_the_manager(string line, string expected)
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, $"[{Entry}]");

        Assert.Equal(0, await RunAsync(["-H", engine.Client.Endpoint.Text, .. line.Split(' ')]));

        Assert.Equal(expected, Output);
    }

    [Theory]
    [InlineData(true, "use a manager of Swarm 1.5 or later")]
    [InlineData(false, "Error response from daemon: not found")]
    public async Task Missing_route_is_told_from_a_missing_service(bool hasService, string expected)
    {
        await using var engine = await FakeEngine.StartAsync(context =>
        {
            var path = context.Request.Path.ToString();
            var isRefused = path.Contains(hasService ? "/why" : "/services/", StringComparison.Ordinal);
            context.Response.StatusCode = isRefused ? 404 : 200;
            return context.Response.WriteAsync(isRefused ? """{"message":"not found"}""" : """{"ID":"id1"}""");
        });

        Assert.Equal(1, await RunAsync(["-H", engine.Client.Endpoint.Text, "service", "why", "web"]));

        Assert.Contains(expected, Error, StringComparison.Ordinal);
    }
}

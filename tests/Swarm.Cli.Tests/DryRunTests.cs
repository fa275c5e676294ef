using Microsoft.AspNetCore.Http;

namespace Swarm.Cli.Tests;

public sealed class DryRunTests : CommandTest
{
    private const string Result = """
        {"Tasks":[],"Data":[],"Outages":[],"Lines":[{"Text":"web.2 would start on w1","IsWarning":false}],"Warnings":["unsure"]}
        """;

    /// <summary>Serves as a service and as a node.</summary>
    private const string Found = """
        {"ID":"id1","Version":{"Index":1},
        "Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":1}},"TaskTemplate":{"ContainerSpec":{"Image":"nginx"}}}}
        """;

    [Theory]
    [InlineData("service create --dry-run --no-resolve-image --name web nginx", "CreateServices.*nginx")]
    [InlineData("service update --dry-run --quiet --replicas 2 web", "UpdateServices.*id1.*\"Replicas\":2")]
    [InlineData("service update --dry-run --rollback web", "RollBackServices.*id1.*\"LastChange\":true")]
    [InlineData("service scale --dry-run --detach web=2 api=3", "UpdateServices.*\"Replicas\":2.*\"Replicas\":3")]
    [InlineData("node update --dry-run --availability drain --wait w1", "UpdateNodes.*id1.*drain")]
    [InlineData("node rm --dry-run --force w1 w2", "RemoveNodes.*w1\",\"Force\":true.*w2\",\"Force\":true")]
    public async Task Command_sends_one_dry_run_and_prints_its_sentences(string line, string body)
    {
        await using var engine = await FakeEngine.StartAsync(context =>
            context.Response.WriteAsync(context.Request.Method == "GET" ? Found : Result)
        );

        Assert.Equal(0, await RunAsync(["-H", engine.Client.Endpoint.Text, .. line.Split(' ')]));

        var sent = Assert.Single(engine.Requests, request => request.Method is "POST" or "DELETE");
        Assert.EndsWith("/swarm/dry-run", sent.PathAndQuery, StringComparison.Ordinal);
        Assert.Matches(body, sent.Body);
        Assert.Equal(("web.2 would start on w1\n", "WARNING: unsure\n"), (Output, Error));
    }

    [Theory]
    [InlineData("swarm", "nginx --dry-run", false, "write `-- IMAGE --dry-run`")]
    [InlineData("swarm", "nginx sync --dry-run", true, "--dry-run is passed to the container")]
    [InlineData("swarm", "-- nginx --dry-run", true, "^$")]
    [InlineData("docker", "nginx --dry-run", true, "--dry-run is passed to the container")]
    public async Task Flag_after_the_image_creates_nothing_by_mistake(string program, string words, bool creates, string error)
    {
        await using var engine = await FakeEngine.StartAsync(context => context.Response.WriteAsync(Found));
        string[] line = ["-H", engine.Client.Endpoint.Text, .. $"service create --detach --no-resolve-image {words}".Split(' ')];

        var status = await new CommandLine(program, []).RunAsync(line, Streams(), TimeProvider.System, default);

        Assert.Equal((creates, creates), (status == 0, engine.Requests.Any(request => request.Method == "POST")));
        Assert.Matches(error, Error);
    }

    [Theory]
    [InlineData(false, "this engine cannot do a dry run, and nothing was changed")]
    [InlineData(true, "Error response from daemon: not found")]
    public async Task Missing_route_is_told_from_a_missing_node(bool hasRoute, string expected)
    {
        var posts = 0;
        await using var engine = await FakeEngine.StartAsync(context =>
        {
            var isRefused = context.Request.Method == "POST" && (++posts == 1 || !hasRoute);
            context.Response.StatusCode = isRefused ? 404 : 200;
            return context.Response.WriteAsync(isRefused ? """{"message":"not found"}""" : Result);
        });

        Assert.Equal(1, await RunAsync(["-H", engine.Client.Endpoint.Text, "node", "rm", "--dry-run", "w1"]));

        Assert.Contains(expected, Error, StringComparison.Ordinal);
        Assert.DoesNotContain(engine.Requests, request => request.Method == "DELETE");
    }
}

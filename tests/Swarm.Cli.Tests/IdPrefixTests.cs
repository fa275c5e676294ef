using Microsoft.AspNetCore.Http;

namespace Swarm.Cli.Tests;

/// <summary>The id of a container begins with "db", which may also be a name.</summary>
public sealed class IdPrefixTests
{
    [Theory]
    [InlineData("web", "db", "/tasks/db/exec")]
    [InlineData("db", "db", "/containers/db/exec")]
    [InlineData("web", "db2", "/containers/db/exec")]
    [InlineData("web", null, "/containers/db/exec")]
    public async Task Exec_prefers_names_to_the_prefix_of_an_id(string container, string? service, string expected)
    {
        await using var engine = await StartAsync(container, service);
        await RunAsync(engine, "exec", "--detach", "db", "true");
        var creation = Assert.Single(engine.Requests, request => request.PathAndQuery.EndsWith("/exec", StringComparison.Ordinal));
        Assert.EndsWith(expected, creation.PathAndQuery, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("web", "db", "service")]
    [InlineData("db", "db", "db01")]
    [InlineData("web", "db2", "db01")]
    [InlineData("web", null, "db01")]
    public async Task Inspect_prefers_names_to_the_prefix_of_an_id(string container, string? service, string id)
    {
        await using var engine = await StartAsync(container, service);
        var run = await RunAsync(engine, "inspect", "db");
        Assert.Equal((0, ""), (run.Status, run.Error));
        Assert.Contains($"\"{id}\"", run.Output, StringComparison.Ordinal);
    }

    /// <param name="service"><c>null</c> for an engine that is no manager.</param>
    private static Task<FakeEngine> StartAsync(string container, string? service) =>
        FakeEngine.StartAsync(context =>
        {
            var serviceJson = $$"""{"ID":"service","Spec":{"Name":"{{service}}"} }""";
            var (status, json) = context.Request.Path.Value!.Split('/') switch
            {
                [.., "containers", "json"] => (200, container == "db" ? """[{"Id":"db01"}]""" : "[]"),
                [.., "containers", "db", "json"] => (200, $$"""{"Id":"db01","Name":"/{{container}}"}"""),
                [.., "services"] or [.., "services", _] when service is null => (503, """{"message":"not a manager"}"""),
                [.., "services"] => (200, $"[{serviceJson}]"),
                [.., "services", var name] when name == service => (200, serviceJson),
                [.., "exec"] => (201, """{"Id":"exec"}"""),
                _ => (404, """{"message":"missing"}"""),
            };
            context.Response.StatusCode = status;
            return context.Response.WriteAsync(json);
        });

    private static Task<ClientRun> RunAsync(FakeEngine engine, params string[] words) =>
        ClientRun.OfAsync("swarm", ["--config", "/nonexistent", "-H", engine.Client.Endpoint.Text, .. words]);
}

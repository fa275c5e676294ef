using System.Net;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Client;

namespace Swarm.Cli.Tests;

public sealed class ImageHoldTests
{
    [Fact]
    public async Task Engine_without_the_route_holds_nothing()
    {
        await using var engine = await FakeEngine.StartAsync(context => RefuseAsync(context, 404));
        Assert.Null(await engine.Client.TryHoldImageAsync("app", "sha256:1", CancellationToken.None));
    }

    [Fact]
    public async Task Forbidden_hold_fails()
    {
        await using var engine = await FakeEngine.StartAsync(context => RefuseAsync(context, 403));
        var refusal = await Assert.ThrowsAsync<EngineClientException>(() =>
            engine.Client.TryHoldImageAsync("app", "sha256:1", CancellationToken.None)
        );
        Assert.Equal(HttpStatusCode.Forbidden, refusal.Status);
    }

    private static Task RefuseAsync(HttpContext context, int status)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "application/json";
        return context.Response.WriteAsync("""{"message":"refused"}""");
    }
}

using Swarm.Api.Events;
using Swarm.Images.Events;

namespace Swarm.Api.Tests.Http;

/// <summary>Filters of GET /events.</summary>
public sealed class EventFilterTests
{
    [Theory]
    [InlineData("{}", true)]
    [InlineData("""{"type":["container","service"]}""", true)]
    [InlineData("""{"service":["web"],"event":["update"]}""", true)]
    [InlineData("""{"type":["container"]}""", false)]
    [InlineData("""{"container":["abc"]}""", false)]
    [InlineData("""{"scope":["local"]}""", false)]
    [InlineData("""{"event":["die"]}""", false)]
    public async Task Gap_ends_the_streams_that_could_have_had_events_of_the_cluster(string filters, bool ends)
    {
        var events = new EventBus(TimeProvider.System);
        await using var host = await TestHost.StartAsync(routes => EventEndpoints.Map(routes, events, TimeProvider.System));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var stream = new StreamReader(await host.Client.GetStreamAsync($"/events?filters={Uri.EscapeDataString(filters)}"));

        events.Publish("daemon", "gap", "", new Dictionary<string, string>(), "swarm");
        events.Publish("container", "die", "abc", new Dictionary<string, string>());

        if (ends)
        {
            await Assert.ThrowsAnyAsync<IOException>(async () => await stream.ReadLineAsync(limit.Token));
        }
        else
        {
            Assert.Contains("abc", await stream.ReadLineAsync(limit.Token), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("""{"container":["we"]}""", "start")]
    [InlineData("""{"container":["abc"]}""", "start")]
    [InlineData("""{"container":["eb"]}""", "")]
    [InlineData("""{"container":[""]}""", "start,die")]
    [InlineData("""{"image":["busybox"]}""", "pull")]
    [InlineData("""{"image":["busy"]}""", "")]
    public async Task Filters_match_prefixes_of_ids_and_names_but_complete_image_names(string filters, string actions)
    {
        var events = new EventBus(TimeProvider.System);
        await using var host = await TestHost.StartAsync(routes => EventEndpoints.Map(routes, events, TimeProvider.System));
        events.Publish("container", "start", "abcdef", new Dictionary<string, string> { ["name"] = "web" });
        events.Publish("container", "die", "123456", new Dictionary<string, string> { ["name"] = "db" });
        events.Publish("image", "pull", "sha256:7", new Dictionary<string, string> { ["name"] = "busybox:latest" });
        var until = DateTimeOffset.UtcNow.ToString("O");
        var (_, body) = await host.SendAsync(
            HttpMethod.Get,
            $"/events?until={Uri.EscapeDataString(until)}&filters={Uri.EscapeDataString(filters)}"
        );
        Assert.Equal(
            actions,
            string.Join(
                ',',
                body.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Select(line => (string?)System.Text.Json.Nodes.JsonNode.Parse(line)!["Action"])
            )
        );
    }
}

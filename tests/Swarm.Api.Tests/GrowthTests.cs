using System.Net;

namespace Swarm.Api.Tests;

public sealed class GrowthTests
{
    [Fact]
    public async Task Requests_about_one_service_read_no_more_beside_ten_times_as_many()
    {
        var few = await CountReadsAsync(others: 20);

        Assert.Equal(few, await CountReadsAsync(others: 200));
        Assert.All(few, request => Assert.InRange(request.Value, 1, 19));
    }

    private static async Task<Dictionary<string, long>> CountReadsAsync(int others)
    {
        await using var host = await ClusterHost.StartManagerAsync();
        for (var number = 0; number < others; number++)
        {
            await CreateAsync(number);
        }

        // The first round builds the indexes, and the second replaces its counts.
        Dictionary<string, long> reads = [];
        foreach (var number in new[] { 1000, 1001 })
        {
            await CountAsync("create", () => CreateAsync(number));
            var service = host.Store.View.Services.FindByName($"web{number}")!;
            var path = $"/services/web{number}";
            await CountAsync("inspect", () => host.GetAsync(path));
            await CountAsync("update", () => host.PostAsync($"{path}/update?version={service.Meta.Version}", Spec(number)));
            await CountAsync("tasks", () => ListAsync("tasks", "service", service.Id));
            await CountAsync("list by id", () => ListAsync("services", "id", service.Id));
            await CountAsync("list of a stack", () => ListAsync("services", "label", $"com.docker.stack.namespace=stack{number}"));
            await CountAsync("remove", () => host.Http.SendAsync(HttpMethod.Delete, path));
        }

        return reads;

        Task CreateAsync(int number) => host.PostAsync("/services/create", Spec(number), HttpStatusCode.Created);

        Task ListAsync(string kind, string filter, string value) =>
            host.GetAsync($"/{kind}?filters=" + Uri.EscapeDataString($$"""{"{{filter}}": ["{{value}}"]}"""));

        async Task CountAsync(string name, Func<Task> request)
        {
            var before = host.Store.View.Reads;
            await request();
            reads[name] = host.Store.View.Reads - before;
        }
    }

    private static string Spec(int number) =>
        $$"""
            { "Name": "web{{number}}", "Labels": { "com.docker.stack.namespace": "stack{{number}}" },
              "TaskTemplate": { "ContainerSpec": { "Image": "app", "Mounts": [{ "Type": "volume", "Source": "data", "Target": "/d" }] } },
              "EndpointSpec": { "Ports": [{ "TargetPort": 80, "PublishedPort": {{8000 + number}}, "PublishMode": "host" }] } }
            """;
}

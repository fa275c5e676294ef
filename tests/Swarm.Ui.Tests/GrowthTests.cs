using Swarm.Model;

namespace Swarm.Ui.Tests;

public sealed class GrowthTests
{
    [Fact]
    public async Task The_page_of_a_service_reads_no_more_beside_ten_times_as_many() =>
        Assert.Equal(await CountReadsAsync(services: 20), await CountReadsAsync(services: 200));

    private static async Task<long> CountReadsAsync(int services)
    {
        var page = new PageRig();
        var spec = new ServiceSpec { Task = new() { Container = new() { Image = "app" } } };
        for (var number = 0; number < services; number++)
        {
            await page.Services.CreateAsync(spec with { Annotations = new() { Name = $"web{number}" } }, CancellationToken.None);
        }

        var before = page.Store.View.Reads;
        var (_, text) = await page.SendAsync(page.Tokens, "services/web7");
        Assert.Contains("This service has no tasks", text);
        return page.Store.View.Reads - before;
    }
}

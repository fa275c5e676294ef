using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui.Tests;

public sealed class DataPageTests
{
    [Fact]
    public async Task Page_shows_that_nothing_would_remain_of_a_bind_mount()
    {
        var page = new PageRig();
        Mount[] mounts =
        [
            new()
            {
                Type = MountType.Bind,
                Source = "/srv/uploads",
                Target = "/v",
            },
        ];
        var task = new TaskSpec
        {
            Container = new() { Image = "app", Mounts = [.. mounts] },
        };
        await page.Services.CreateAsync(
            new()
            {
                Annotations = new() { Name = "web" },
                Replicas = 1,
                Task = task,
            },
            CancellationToken.None
        );
        var node = new Node
        {
            Id = "node1",
            Description = new() { Hostname = "w1" },
            BindData = ["web.0:/srv/uploads"],
        };
        await page.Store.CommitAsync(new StoreTransaction().Create(node), CancellationToken.None);

        var (_, text) = await page.SendAsync(page.Tokens, "data");

        Assert.Matches(@"(?s)w1.*bind mount.*/srv/uploads.*web \(1\).*never.*""bad"">nothing", text);
    }
}

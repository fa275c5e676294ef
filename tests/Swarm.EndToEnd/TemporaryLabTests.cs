using Swarm.Lab;

namespace Swarm.EndToEnd;

public sealed class TemporaryLabTests
{
    [Fact]
    public async Task Lab_of_a_test_that_throws_leaves_nothing_behind()
    {
        var lab = await TemporaryLab.StartAsync(options => options with { Binary = LabFixture.Binary });
        var paths = lab.Lab.Paths("m1");
        await Assert.ThrowsAsync<LabException>(async () =>
        {
            await using (lab)
            {
                Assert.Single(await lab.Client.NodesAsync(CancellationToken.None));
                await lab.Lab.KillAsync(["absent"], daemonOnly: false, CancellationToken.None);
            }
        });
        Assert.DoesNotContain([paths.Home, paths.Run, "/run/netns/" + paths.Namespace], Path.Exists);
        await lab.DisposeAsync();
    }
}

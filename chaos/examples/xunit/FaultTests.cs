using System.Runtime.Versioning;
using Swarm.Api.Wire;
using Swarm.Chaos.OwnTests;
using Swarm.Lab;
using Xunit;
using Task = System.Threading.Tasks.Task;

[SupportedOSPlatform("linux")]
public sealed class FaultTests(TemporaryLabFixture fixture) : IClassFixture<TemporaryLabFixture>
{
    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task Database_is_down_inside_the_block_and_runs_after_it()
    {
        var container = new ContainerSpec { Image = "busybox", Args = ["httpd", "-f"] };
        var template = new TaskSpec
        {
            ContainerSpec = container,
            RestartPolicy = new() { Delay = 1 },
        };
        await fixture.Client.CreateServiceAsync(new ServiceSpec { Name = "db", TaskTemplate = template }, _cancellation);

        // A fault waits a few seconds for a task that is starting.
        await using (await LabFault.StartAsync(fixture.Lab, "kill", "db"))
        {
            Assert.Empty(await fixture.Client.ContainersAsync(all: false, _cancellation));
        }

        Assert.Single(await fixture.Client.ContainersAsync(all: false, _cancellation));
    }
}

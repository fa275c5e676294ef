using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Tests.Containers;

public sealed class ShutdownTests
{
    private const string EndsOnTerm = "trap 'exit 7' TERM; : >/tmp/ready; while :; do sleep 1 & wait; done";

    [Fact]
    public async Task Container_that_a_shutdown_stopped_starts_again_with_the_next_daemon()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync(EndsOnTerm, new HostConfig { RestartPolicy = new() { Name = "unless-stopped" } });
        await EngineFixture.UntilAsync("it is ready", () => File.Exists(fixture.Roots.Mount(container.Id) + "/tmp/ready"));

        await fixture.Engine.Lifecycle.ShutDownAsync(fixture.Engine.Containers, default);

        Assert.Equal((false, 7), (container.State.IsRunning, container.State.ExitCode));
        Assert.Equal(
            503,
            (await Assert.ThrowsAsync<EngineException>(() => fixture.Engine.Lifecycle.StartAsync(container, default))).Status
        );
        await fixture.RestartAsync();
        await EngineFixture.UntilAsync("it runs again", () => fixture.Engine.Get(container.Id).State.IsRunning);
    }

    [Fact]
    public async Task Shim_survives_the_SIGTERM_that_all_processes_get()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync(EndsOnTerm);
        await EngineFixture.UntilAsync("it is ready", () => File.Exists(fixture.Roots.Mount(container.Id) + "/tmp/ready"));
        var (exit, pid) = (container.NextExit, container.State.Pid);

        ChildProcess.Signal(ProcessFacts.ParentOf(pid), Signal.Terminate);
        ChildProcess.Signal(pid, Signal.Terminate);

        Assert.Equal(7, (await exit.WaitAsync(EngineFixture.Deadline)).ExitCode);
    }
}

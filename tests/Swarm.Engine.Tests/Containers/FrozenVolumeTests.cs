using Swarm.Engine.Archives;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Engine.Tests.Containers;

/// <summary>What happens to the containers of a volume that is frozen for an export.</summary>
public sealed class FrozenVolumeTests
{
    private const string Serve = "trap 'exit 5' TERM; while :; do sleep 0.05; done";

    private static readonly HostConfig WithVolume = new() { Binds = ["data:/data"], NetworkMode = "host" };

    [RootFact]
    public async Task Freeze_outlasts_health_checks_and_the_grace_period()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var request = new ContainerCreateRequest
        {
            Image = "busybox",
            Cmd = ["/bin/busybox", "sh", "-c", Serve],
            Healthcheck = new HealthConfig
            {
                Test = ["CMD", "/bin/busybox", "true"],
                Interval = 50_000_000,
                Timeout = 2_000_000_000,
                Retries = 1,
            },
            HostConfig = WithVolume,
        };
        var container = await fixture.Engine.CreateAsync("", request, default);
        await fixture.Engine.Lifecycle.StartAsync(container, default);
        await container.BecameHealthy.WaitAsync(EngineFixture.Deadline);
        Task stopping;
        await using (await fixture.Engine.Freezer.FreezeVolumeAsync("data", default))
        {
            stopping = fixture.Engine.Lifecycle.StopAsync(container, 2, "", default);

            // A longer grace period of a container without the volume expires meanwhile.
            await fixture.Engine.Lifecycle.StopAsync(await fixture.RunAsync(Serve), 3, "WINCH", default);
            Assert.True(Freezer.IsFrozen(container.State.Pid));
            Assert.False(container.BecameUnhealthy.IsCompleted);
            Assert.Equal(HealthState.Healthy, container.Health!.Status);
        }

        await stopping.WaitAsync(EngineFixture.Deadline);
        Assert.Equal(5, container.State.ExitCode);
    }

    [RootFact]
    public async Task Nothing_runs_until_the_last_of_two_exports_ends()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var (freezer, running) = (fixture.Engine.Freezer, await fixture.RunAsync(Serve, WithVolume));
        await freezer.PauseAsync(running, default);
        var first = await freezer.FreezeVolumeAsync("data", default);
        Task<bool> starting;
        await using (await freezer.FreezeVolumeAsync("data", default))
        {
            await freezer.UnpauseAsync(running, default);
            await first.DisposeAsync();
            var late = await fixture.CreateAsync(Serve, WithVolume);
            starting = fixture.Engine.Lifecycle.StartAsync(late, default);
            Assert.False(await late.Mailbox.RunAsync(() => Task.FromResult(late.State.IsRunning)));
            Assert.True(Freezer.IsFrozen(running.State.Pid));
        }

        Assert.True(await starting.WaitAsync(EngineFixture.Deadline));
        Assert.False(Freezer.IsFrozen(running.State.Pid));
    }

    [RootFact]
    public async Task Frozen_container_can_be_killed()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync(Serve, WithVolume);
        await using var frozen = await fixture.Engine.Freezer.FreezeVolumeAsync("data", default);
        await fixture.Engine.RemoveAsync(container, force: true, removeVolumes: false, default);
        Assert.Empty(fixture.Engine.Containers);
    }

    [RootFact]
    public async Task Freeze_ends_at_its_deadline_although_the_receiver_hangs()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync(Serve, WithVolume);
        using var thawed = new ManualResetEventSlim();
        List<bool> states = [];
        fixture.Engine.VolumeMoments.Began += _ => states.Add(Freezer.IsFrozen(container.State.Pid));
        fixture.Engine.VolumeMoments.Ended += (_, _) =>
        {
            states.Add(Freezer.IsFrozen(container.State.Pid));
            thawed.Set();
        };
        using var receiver = new WriteOnlyStream(_ => thawed.Wait(EngineFixture.Deadline));
        var request = new ExportRequest(["data"], Pause: true, TimeSpan.FromSeconds(1), IsSparse: false, ListsChanges: false);

        var failure = await Assert.ThrowsAsync<EngineException>(() =>
            Task.Run(() => fixture.Engine.VolumeMoments.Export(request, receiver, default))
        );

        Assert.EndsWith("for more than 1 s", failure.Message);
        Assert.Equal([true, false], states);
    }
}

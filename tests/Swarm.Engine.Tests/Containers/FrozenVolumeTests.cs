using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Exec;
using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Images.Archives;

namespace Swarm.Engine.Tests.Containers;

/// <summary>What happens to the containers of a volume that is frozen for an export.</summary>
public sealed class FrozenVolumeTests
{
    private const string Serve = "trap 'exit 5' TERM; while :; do sleep 0.05; done";

    private static readonly HostConfig WithVolume = new() { Binds = ["data:/data"], NetworkMode = "host" };

    [Fact]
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

    [Fact]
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

    [Fact]
    public async Task Repeated_freezes_neither_hide_a_probe_that_hangs_nor_postpone_the_end_of_a_grace_period()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var request = new ContainerCreateRequest
        {
            Image = "busybox",
            Cmd = ["/bin/busybox", "sleep", "1000"],
            Healthcheck = new HealthConfig
            {
                Test = ["CMD", "/bin/busybox", "sleep", "1000"],
                Interval = 50_000_000,
                Timeout = 2_000_000_000,
                Retries = 1,
            },
            HostConfig = WithVolume,
        };
        var container = await fixture.Engine.CreateAsync("", request, default);
        await fixture.Engine.Lifecycle.StartAsync(container, default);

        await FreezeUntilAsync(container.BecameUnhealthy).WaitAsync(EngineFixture.Deadline);
        await FreezeUntilAsync(fixture.Engine.Lifecycle.StopAsync(container, 2, "", default)).WaitAsync(EngineFixture.Deadline);

        Assert.Equal(137, container.State.ExitCode);

        async Task FreezeUntilAsync(Task done)
        {
            using var passes = new PeriodicTimer(TimeSpan.FromMilliseconds(700));
            while (!done.IsCompleted && await passes.WaitForNextTickAsync())
            {
                await (await fixture.Engine.Freezer.FreezeVolumeAsync("data", default)).DisposeAsync();
            }
        }
    }

    [Fact]
    public async Task Exec_waits_for_the_end_of_a_freeze()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync(Serve, WithVolume);
        Task<int?> running;
        await using (await fixture.Engine.Freezer.FreezeVolumeAsync("data", default))
        {
            running = ExecAsync(fixture, container);

            // The same command ends in another container meanwhile.
            Assert.Equal(7, await ExecAsync(fixture, await fixture.RunAsync(Serve)));
            Assert.False(running.IsCompleted);
        }

        Assert.Equal(7, await running);
    }

    [Fact]
    public async Task Exec_succeeds_although_a_freeze_begins_during_its_start()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync(Serve, WithVolume);
        for (var round = 0; round < 20; round++)
        {
            var running = ExecAsync(fixture, container);
            await (await fixture.Engine.Freezer.FreezeVolumeAsync("data", default)).DisposeAsync();
            Assert.Equal(7, await running);
        }
    }

    [Fact]
    public async Task Frozen_container_can_be_killed()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync(Serve, WithVolume);
        await using var frozen = await fixture.Engine.Freezer.FreezeVolumeAsync("data", default);
        await fixture.Engine.RemoveAsync(container, force: true, removeVolumes: false, default);
        Assert.Empty(fixture.Engine.Containers);
    }

    [Fact]
    public async Task Freeze_ends_at_its_deadline_although_the_receiver_hangs()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var options = new Dictionary<string, string> { ["type"] = "tmpfs", ["device"] = "tmpfs" };

        // A volume in memory gets no copy, so it is sent during the freeze.
        fixture.Engine.Volumes.Create(new VolumeCreateRequest { Name = "data", DriverOpts = options }, anonymous: false);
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
            Task.Run(() => fixture.Engine.VolumeExporter.Export(request, receiver, default))
        );

        Assert.EndsWith("for more than 1 s", failure.Message);
        Assert.Equal([true, false], states);
    }

    [Fact]
    public async Task Containers_run_while_their_volumes_are_sent_as_they_were_in_the_freeze()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync(Serve, WithVolume with { Binds = ["data:/data", "log:/log"] });
        var log = $"{fixture.Engine.Volumes.DataPath("log")}/log";
        fixture.Engine.VolumeMoments.Began += _ => File.WriteAllText(log, "in the freeze");
        using var sent = new MemoryStream();
        using var receiver = new WriteOnlyStream(bytes =>
        {
            Assert.False(Freezer.IsFrozen(container.State.Pid));
            File.WriteAllText(log, "too late");
            sent.Write(bytes);
        });
        var request = new ExportRequest(["data", "log"], Pause: true, null, IsSparse: false, ListsChanges: false) { ReportsFreeze = true };

        await Task.Run(() => fixture.Engine.VolumeExporter.Export(request, receiver, default));

        sent.Position = 0;
        Assert.NotNull((await FreezeReport.ReadAsync(sent, default)).Duration);
        Assert.Contains("in the freeze", await new StreamReader(sent).ReadToEndAsync(), StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(fixture.Options.VolumesPath, "_backup-*", SearchOption.AllDirectories));
    }

    private static async Task<int?> ExecAsync(EngineFixture fixture, Container container)
    {
        var request = new ExecCreateRequest { Cmd = ["/bin/busybox", "sh", "-c", "exit 7"] };
        return (await fixture.Engine.Execs.RunAsync(container, request, EngineFixture.Deadline, maximumOutput: 100, default)).ExitCode;
    }
}

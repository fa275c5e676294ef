using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Exec;
using Swarm.Engine.Records;
using Swarm.Engine.Runtime;
using Swarm.Images;
using Swarm.Images.Events;

namespace Swarm.Engine.Tests.Containers;

/// <summary>Checks the options of real containers from inside.</summary>
public sealed class ContainerOptionTests
{
    [Fact]
    public async Task Init_reaps_orphans_and_returns_the_exit_code()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var (exit, output) = await fixture.RunToEndAsync("echo $$; (exit 0) & exit 9", new HostConfig { Init = true });
        Assert.Equal(9, exit);
        Assert.NotEqual("1", output.Trim());
    }

    [Fact]
    public async Task Container_joins_the_pid_and_ipc_namespaces_of_another()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var owner = await fixture.RunAsync("echo shared > /dev/shm/f; sleep 1000", new HostConfig { IpcMode = "shareable" });
        var (_, output) = await fixture.RunToEndAsync(
            "while [ ! -e /dev/shm/f ]; do sleep 0.05; done; cat /dev/shm/f; tr '\\0' ' ' < /proc/1/cmdline",
            new HostConfig { PidMode = "container:" + owner.Id, IpcMode = "container:" + owner.Id }
        );
        Assert.StartsWith("shared", output, StringComparison.Ordinal);
        Assert.Contains("sleep 1000", output, StringComparison.Ordinal);
        var closed = await fixture.RunAsync("sleep 1000");
        var refused = await fixture.CreateAsync("true", new HostConfig { IpcMode = "container:" + closed.Id });
        Assert.Equal(
            400,
            (
                await Assert.ThrowsAsync<EngineException>(() =>
                    fixture.CreateAsync("true", new HostConfig { PidMode = "container:nobody" })
                )
            ).Status
        );
        Assert.Contains(
            "non-shareable IPC",
            (await Assert.ThrowsAsync<EngineException>(() => fixture.Engine.Lifecycle.StartAsync(refused, CancellationToken.None))).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Only_privileged_containers_get_all_devices()
    {
        Requires.That(File.Exists("/dev/kmsg"), "/dev/kmsg");
        await using var fixture = await EngineFixture.StartAsync();
        const string look = "[ -e /dev/kmsg ] && echo kmsg; [ -e /dev/mine ] && echo mine; grep CapEff /proc/self/status";
        var (_, plain) = await fixture.RunToEndAsync(
            look,
            new HostConfig
            {
                Devices =
                [
                    new DeviceMapping
                    {
                        PathOnHost = "/dev/null",
                        PathInContainer = "/dev/mine",
                        CgroupPermissions = "r",
                    },
                ],
            }
        );
        var (_, privileged) = await fixture.RunToEndAsync(look, new HostConfig { Privileged = true });
        Assert.DoesNotContain("kmsg", plain, StringComparison.Ordinal);
        Assert.Contains("mine", plain, StringComparison.Ordinal);
        Assert.Contains("kmsg", privileged, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Health_check_runs_in_the_container_and_updates_its_state()
    {
        await using var fixture = await EngineFixture.StartAsync();
        using var events = fixture.Engine.Events.Subscribe();
        var container = await fixture.Engine.CreateAsync(
            "",
            new ContainerCreateRequest
            {
                Image = "busybox",
                Cmd = ["/bin/busybox", "sleep", "1000"],
                Healthcheck = new HealthConfig
                {
                    Test = ["CMD", "/bin/busybox", "sh", "-c", "echo probed; [ -e /tmp/well ]"],
                    Interval = 50_000_000,
                    Retries = 1,
                },
                HostConfig = new HostConfig { NetworkMode = "host" },
            },
            CancellationToken.None
        );
        await fixture.Engine.Lifecycle.StartAsync(container, CancellationToken.None);
        using var deadline = new CancellationTokenSource(EngineFixture.Deadline);
        await UntilAsync(events, "health_status: unhealthy", deadline.Token);
        Assert.Equal("probed\n", container.Health!.Log[0].Output);
        await File.WriteAllTextAsync(Path.Combine(fixture.Roots.Mount(container.Id), "tmp/well"), "", deadline.Token);
        await UntilAsync(events, "health_status: healthy", deadline.Token);
        Assert.Equal((HealthState.Healthy, 0), (container.Health.Status, container.Health.FailingStreak));
    }

    [Fact]
    public async Task Exec_with_a_terminal_sends_frames_unless_the_start_requests_a_terminal()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000");
        var execs = fixture.Engine.Execs;
        var exec = execs.Create(
            container,
            new ExecCreateRequest
            {
                Cmd = ["/bin/busybox", "echo", "said"],
                Tty = true,
                AttachStdout = true,
            }
        );
        await using var client = new DuplexMemory("");
        var session = await execs.StartAsync(exec, new ExecStartRequest(), CancellationToken.None);
        await session!.RunAsync(client, CancellationToken.None).WaitAsync(EngineFixture.Deadline);
        Assert.Equal("said\r\n", client.Payloads());
        Assert.Equal(0, exec.ExitCode);

        var nobody = Assert.Throws<EngineException>(() =>
            execs.Create(container, new ExecCreateRequest { Cmd = ["true"], User = "no-such-user" })
        );
        Assert.Equal((400, "unable to find user no-such-user: no matching entries in passwd file"), (nobody.Status, nobody.Message));
    }

    [Fact]
    public async Task Exec_has_TERM_only_with_a_terminal_and_is_dropped_with_an_ended_run()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var request = new ContainerCreateRequest
        {
            Image = "busybox",
            Cmd = ["/bin/busybox", "sleep", "1000"],
            Tty = true,
            HostConfig = new HostConfig { NetworkMode = "host" },
        };
        var container = await fixture.Engine.CreateAsync("", request, CancellationToken.None);
        await fixture.Engine.Lifecycle.StartAsync(container, CancellationToken.None);
        var execs = fixture.Engine.Execs;
        var exec = execs.Create(container, new ExecCreateRequest { Cmd = ["/bin/busybox", "env"], AttachStdout = true });
        await using var client = new DuplexMemory("");
        await (await execs.StartAsync(exec, new ExecStartRequest(), CancellationToken.None))!
            .RunAsync(client, CancellationToken.None)
            .WaitAsync(EngineFixture.Deadline);
        Assert.DoesNotContain("TERM=", client.Payloads(), StringComparison.Ordinal);

        var never = execs.Create(container, new ExecCreateRequest { Cmd = ["true"] });
        Assert.Same(never, execs.Get(never.Id));
        await fixture.Engine.Lifecycle.RestartAsync(container, seconds: 0, signal: "", CancellationToken.None);
        Assert.Equal(404, Assert.Throws<EngineException>(() => execs.Get(never.Id)).Status);
    }

    [Fact]
    public async Task Working_directory_exists_before_the_first_start()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var request = new ContainerCreateRequest
        {
            Image = "busybox",
            Cmd = ["/bin/busybox", "true"],
            WorkingDir = "/home/app",
            HostConfig = new HostConfig { NetworkMode = "host" },
        };
        var container = await fixture.Engine.CreateAsync("", request, CancellationToken.None);
        Assert.True(Directory.Exists(Path.Combine(fixture.Roots.Mount(container.Id), "home/app")));
        var refused = await Assert.ThrowsAsync<EngineException>(() =>
            fixture.Engine.CreateAsync("", request with { WorkingDir = "/bin/busybox" }, CancellationToken.None)
        );
        Assert.Equal("Cannot mkdir: /bin/busybox is not a directory", refused.Message);
    }

    [Fact]
    public async Task Read_only_container_cannot_write_etc_files_and_cgroup_parent_cannot_escape()
    {
        await using var fixture = await EngineFixture.StartAsync();
        Assert.Equal(1, (await fixture.RunToEndAsync("echo > /etc/hosts || exit 1", new HostConfig { ReadonlyRootfs = true })).ExitCode);
        var container = await fixture.CreateAsync("true");
        Assert.Equal(
            $"/a/{container.Id}",
            fixture.Engine.Specs.CgroupPath(container.Record with { HostConfig = new HostConfig { CgroupParent = "../../a" } })
        );
    }

    [Fact]
    public async Task Restarting_container_is_not_reported_as_ended_until_it_is_killed()
    {
        await using var fixture = await EngineFixture.StartAsync();
        using var events = fixture.Engine.Events.Subscribe();
        var container = await fixture.RunAsync("exit 3", new HostConfig { RestartPolicy = new RestartPolicy { Name = "always" } });
        using var deadline = new CancellationTokenSource(EngineFixture.Deadline);
        while ((await events.Live.ReadAsync(deadline.Token)).Action != "die")
        {
            // The start completes first.
        }

        Assert.NotEqual(ContainerStatus.Exited, container.State.Status);
        await EngineFixture.UntilAsync("it waits for its next start", () => container.State.Status == ContainerStatus.Restarting);
        await fixture.Engine.Lifecycle.KillAsync(container, signal: "", container.Id, CancellationToken.None);
        Assert.Equal(ContainerStatus.Exited, container.State.Status);
    }

    [Fact]
    public async Task Update_changes_the_limits_of_a_running_container()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000", new HostConfig { Memory = 64 << 20 });
        Assert.Equal(64ul << 20, fixture.Engine.Usage.Sample(container).MemoryStats.Limit);
        await fixture.Engine.UpdateAsync(
            container,
            new HostConfig
            {
                Memory = 32 << 20,
                MemorySwap = 64 << 20,
                PidsLimit = 50,
            },
            CancellationToken.None
        );
        var stats = fixture.Engine.Usage.Sample(container);
        Assert.Equal((32ul << 20, 50ul), (stats.MemoryStats.Limit, stats.PidsStats.Limit));
        Assert.True(stats.CpuStats.SystemCpuUsage > 0 && stats.PidsStats.Current >= 1);
    }

    [Fact]
    public async Task Cpu_quota_of_minus_one_removes_the_limit()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000", new HostConfig { CpuQuota = -1 });
        var before = Quota();
        foreach (var (asked, seen) in new[] { (15000L, "15000"), (-1, before), (20000, "20000"), (-1, before) })
        {
            await fixture.Engine.UpdateAsync(container, new HostConfig { CpuQuota = asked }, CancellationToken.None);
            Assert.Equal(seen, Quota());
            Assert.Equal(asked, container.Record.HostConfig.CpuQuota);
        }

        string Quota()
        {
            var group = fixture.Engine.Cgroups.FolderOf("cpu", fixture.Engine.Specs.CgroupPath(container.Record));
            return File.ReadAllText(Path.Combine(group, fixture.Engine.Cgroups.Mode == CgroupMode.V2 ? "cpu.max" : "cpu.cfs_quota_us"))
                .Split(' ')[0]
                .Trim();
        }
    }

    private static async Task UntilAsync(EventSubscription events, string action, CancellationToken cancellation)
    {
        await foreach (var message in events.Live.ReadAllAsync(cancellation))
        {
            if (message.Action == action)
            {
                return;
            }
        }
    }
}

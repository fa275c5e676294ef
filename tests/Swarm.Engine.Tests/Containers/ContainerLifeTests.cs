using System.Text;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Logs;
using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Tests.Containers;

/// <summary>Runs real containers, with real shims and a real runtime.</summary>
public sealed class ContainerLifeTests
{
    private static readonly LogRequest Everything = new(true, true, Follow: false, Timestamps: false, null, null, null);

    [Fact]
    public async Task Stopped_container_keeps_its_exit_code_and_log()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("echo out; echo err >&2; exit 7");
        var exit = container.NextExit;
        await fixture.Engine.Lifecycle.StartAsync(container, CancellationToken.None);
        Assert.Equal(7, (await exit.WaitAsync(EngineFixture.Deadline)).ExitCode);
        var lines = await ReadAsync(fixture, container, Everything);
        Assert.Contains((false, "out\n"), lines);
        Assert.Contains((true, "err\n"), lines);
    }

    [Fact]
    public async Task Prune_passes_over_a_container_that_is_removed_meanwhile()
    {
        await using var fixture = await EngineFixture.StartAsync();
        await fixture.CreateAsync("true");
        await fixture.CreateAsync("true");
        Task? removal = null;
        await fixture.Engine.PruneAsync(
            container =>
            {
                removal ??= fixture.Engine.RemoveAsync(container, force: false, removeVolumes: false, default);
                return SpinWait.SpinUntil(() => removal.IsCompleted, EngineFixture.Deadline);
            },
            default
        );
        Assert.Empty(fixture.Engine.Containers);
    }

    [Fact]
    public async Task Missing_program_exits_with_127_and_logs_nothing()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.Engine.CreateAsync(
            "",
            new ContainerCreateRequest
            {
                Image = "busybox",
                Cmd = ["nope"],
                HostConfig = new HostConfig { NetworkMode = "host" },
            },
            CancellationToken.None
        );
        var refusal = await Assert.ThrowsAsync<EngineException>(() =>
            fixture.Engine.Lifecycle.StartAsync(container, CancellationToken.None)
        );
        Assert.Contains("exec: \"nope\": executable file not found in $PATH", refusal.Message, StringComparison.Ordinal);
        Assert.Equal((ContainerStatus.Created, 127), (container.State.Status, container.State.ExitCode));
        Assert.Empty(await ReadAsync(fixture, container, Everything));
    }

    [Fact]
    public async Task Client_attached_before_the_start_gets_all_output_and_provides_the_input()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("cat; echo done", stdin: true);
        var session = await fixture.Engine.Streams.AttachAsync(
            container,
            new AttachRequest(true, true, true, null),
            CancellationToken.None
        );
        using var client = new DuplexMemory("from the client\n");
        var running = session.RunAsync(client, CancellationToken.None);
        await fixture.Engine.Lifecycle.StartAsync(container, CancellationToken.None);
        await running.WaitAsync(EngineFixture.Deadline);
        Assert.Equal("from the client\ndone\n", client.Payloads());
    }

    /// <summary>
    /// A frozen container that is reported as running cannot be stopped. The test fails in one of its rounds if the
    /// client's cancellation is passed to the runtime call.
    /// </summary>
    [Fact]
    public async Task Pause_cancelled_by_the_client_leaves_state_and_freezer_consistent()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("trap 'exit 5' TERM; while :; do sleep 0.05; done");
        for (var round = 0; round < 40; round++)
        {
            using var client = new CancellationTokenSource();
            var pausing = fixture.Engine.Freezer.PauseAsync(container, client.Token);
            await Task.WhenAny(
                pausing,
                Task.Run(() => SpinWait.SpinUntil(() => Freezer.IsFrozen(container.State.Pid) || pausing.IsCompleted))
            );
            await client.CancelAsync();
            await Task.WhenAny(pausing);
            Assert.Equal(Freezer.IsFrozen(container.State.Pid), container.State.Status == ContainerStatus.Paused);
            await fixture.Engine.Freezer.UnpauseAsync(container, CancellationToken.None);
        }
    }

    [Fact]
    public async Task Pause_and_update_of_an_ending_container_report_that_it_is_not_running()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000");
        var releaseMailbox = new TaskCompletionSource();
        _ = container.Mailbox.RunAsync(() => releaseMailbox.Task);
        var pausing = fixture.Engine.Freezer.PauseAsync(container, CancellationToken.None);
        var updating = fixture.Engine.UpdateAsync(container, new HostConfig { CpuShares = 3 }, CancellationToken.None);
        ChildProcess.Signal(container.State.Pid, Signal.Kill);
        await EngineFixture.UntilAsync("its shim has cleaned up", () =>
            !Directory.Exists(Path.Combine(fixture.Options.RuntimeStatePath, container.Id))
        );
        releaseMailbox.SetResult();
        var ended = $"container {container.Id} is not running";
        var paused = await Assert.ThrowsAsync<EngineException>(() => pausing);
        Assert.Equal((409, ended), (paused.Status, paused.Message));
        var updated = await Assert.ThrowsAsync<EngineException>(() => updating);
        Assert.Equal((409, $"Cannot update container {container.Id}: {ended}"), (updated.Status, updated.Message));
    }

    [Fact]
    public async Task Containers_with_shared_namespaces_restart_after_a_power_failure()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var always = new HostConfig { RestartPolicy = new RestartPolicy { Name = "always" } };
        var needed = Directory.CreateTempSubdirectory("needed").FullName;
        var donor = await fixture.RunAsync("sleep 1000", always with { IpcMode = "shareable", Binds = [needed + ":/needed"] });
        List<Container> joined = [];
        foreach (var _ in Enumerable.Range(0, 5))
        {
            joined.Add(
                await fixture.RunAsync("sleep 1000", always with { IpcMode = "container:" + donor.Id, PidMode = "container:" + donor.Id })
            );
        }

        // The start of the donor fails for a while, as if a disk were mounted late.
        Directory.Delete(needed);
        foreach (var pid in joined.Append(donor).Select(container => container.State.Pid))
        {
            ChildProcess.Signal(ProcessFacts.ParentOf(pid), Signal.Kill);
            ChildProcess.Signal(pid, Signal.Kill);
        }

        await fixture.RestartAsync();
        await EngineFixture.UntilAsync("the donor was refused", () =>
            fixture.Engine.Get(donor.Id).State is { Status: ContainerStatus.Restarting, Error.Length: > 0 }
        );
        Directory.CreateDirectory(needed);
        await EngineFixture.UntilAsync("all run", () =>
            fixture.Engine.Containers.All(container => container.State.Status == ContainerStatus.Running)
        );
        Assert.All(joined, container => Assert.Equal(1, fixture.Engine.Get(container.Id).State.RestartCount));
        Directory.Delete(needed);
    }

    /// <summary>The daemon was killed between freezing the container and recording it.</summary>
    [Fact]
    public async Task Unrecorded_freeze_is_undone_when_the_daemon_starts()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("trap 'exit 5' TERM; while :; do sleep 0.05; done");
        Freezer.Set(container.State.Pid, frozen: true);
        await fixture.RestartAsync();
        await CheckRunsAsync(fixture);
    }

    [Fact]
    public async Task Unrecorded_thaw_is_accepted_when_the_daemon_starts()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("trap 'exit 5' TERM; while :; do sleep 0.05; done");
        await fixture.Engine.Freezer.PauseAsync(container, CancellationToken.None);
        Freezer.Set(container.State.Pid, frozen: false);
        await fixture.RestartAsync();
        await CheckRunsAsync(fixture);
    }

    private static async Task CheckRunsAsync(EngineFixture fixture)
    {
        var adopted = Assert.Single(fixture.Engine.Containers);
        Assert.Equal((ContainerStatus.Running, false), (adopted.State.Status, Freezer.IsFrozen(adopted.State.Pid)));
        await fixture.Engine.Lifecycle.StopAsync(adopted, 30, "", CancellationToken.None);
        Assert.Equal(5, adopted.State.ExitCode);
    }

    [Fact]
    public async Task Paused_container_stays_paused_across_a_daemon_restart()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000");
        await fixture.Engine.Freezer.PauseAsync(container, CancellationToken.None);
        await fixture.RestartAsync();
        var adopted = Assert.Single(fixture.Engine.Containers);
        Assert.Equal((ContainerStatus.Paused, true), (adopted.State.Status, Freezer.IsFrozen(adopted.State.Pid)));
    }

    [Fact]
    public async Task Container_survives_the_daemon_and_the_next_one_can_stop_it()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var pid = (await fixture.RunAsync("trap 'exit 5' TERM; while :; do sleep 0.05; done")).State.Pid;
        await fixture.RestartAsync();
        var adopted = Assert.Single(fixture.Engine.Containers);
        Assert.Equal((ContainerStatus.Running, pid), (adopted.State.Status, adopted.State.Pid));
        await fixture.Engine.Lifecycle.StopAsync(adopted, 30, "", CancellationToken.None);
        Assert.Equal((ContainerStatus.Exited, 5), (adopted.State.Status, adopted.State.ExitCode));
    }

    [Fact]
    public async Task Exit_without_a_running_daemon_is_recorded_by_the_next_one()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("while [ ! -e /tmp/go ]; do sleep 0.05; done; exit 6");
        var exitFile = fixture.Store.ExitFile(container.Id);
        await fixture.Engine.DisposeAsync();
        await File.WriteAllTextAsync(Path.Combine(fixture.Roots.Mount(container.Id), "tmp/go"), "");
        await WaitForAsync(() => File.Exists(exitFile), exitFile);
        await fixture.RestartAsync();
        var state = Assert.Single(fixture.Engine.Containers).State;
        Assert.Equal((ContainerStatus.Exited, 6), (state.Status, state.ExitCode));
        Assert.NotNull(state.FinishedAt);
    }

    [Fact]
    public async Task Container_ends_when_its_shim_is_killed()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000");
        var exit = container.NextExit;
        var pid = container.State.Pid;
        ChildProcess.Signal(ProcessFacts.ParentOf(pid), Signal.Kill);
        Assert.Equal(255, (await exit.WaitAsync(EngineFixture.Deadline)).ExitCode);
        await WaitForAsync(() => !Directory.Exists($"/proc/{pid}"), $"the end of process {pid}");
    }

    [Fact]
    public async Task Failed_read_of_a_removed_container_reports_not_found()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("true");
        Func<Task> fails = () => throw new IOException("no such folder");
        await Assert.ThrowsAsync<IOException>(() => ContainerFileAccess.ReadAsync(container, "web", fails));
        await fixture.Engine.RemoveAsync(container, force: false, removeVolumes: false, CancellationToken.None);
        var refusal = await Assert.ThrowsAsync<EngineException>(() => ContainerFileAccess.ReadAsync(container, "web", fails));
        Assert.Equal((404, "No such container: web"), (refusal.Status, refusal.Message));
    }

    [Fact]
    public async Task Auto_removed_container_leaves_no_files()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync(
            "exit 3",
            new HostConfig
            {
                AutoRemove = true,
                Tmpfs = new() { ["/t"] = "" },
            }
        );
        await fixture.Engine.Lifecycle.StartAsync(container, CancellationToken.None);
        Assert.Equal(3, (await container.Removed.WaitAsync(EngineFixture.Deadline)).ExitCode);
        Assert.Empty(fixture.TracesOf(container.Id));
        Assert.Empty(fixture.Engine.Containers);
    }

    [Fact]
    public async Task Auto_removed_container_survives_a_restart_but_not_a_stop()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000", new HostConfig { AutoRemove = true });
        var first = container.State.Pid;
        await fixture.Engine.Lifecycle.RestartAsync(container, seconds: 0, signal: "", CancellationToken.None);
        Assert.Equal(ContainerStatus.Running, container.State.Status);
        Assert.NotEqual(first, container.State.Pid);
        await fixture.Engine.Lifecycle.StopAsync(container, seconds: 0, signal: "", CancellationToken.None);
        await container.Removed.WaitAsync(EngineFixture.Deadline);
        Assert.Empty(fixture.Engine.Containers);
    }

    [Fact]
    public async Task Auto_removed_container_is_gone_when_its_stop_returns()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000", new HostConfig { AutoRemove = true });
        Assert.True(await fixture.Engine.Lifecycle.StopAsync(container, seconds: 0, signal: "", CancellationToken.None));
        Assert.Empty(fixture.Engine.Containers);
    }

    [Fact]
    public async Task Interrupted_creations_and_removals_are_cleaned_up_when_the_daemon_starts()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var whole = await fixture.CreateAsync("true");
        var half = whole.Record with { Id = new string('f', 64), Name = "half" };
        fixture.Store.Begin(half);
        fixture.Roots.Create(half.Id, []);
        fixture.Store.BeginRemoval(whole.Id, removeVolumes: true);
        await fixture.RestartAsync();
        Assert.Empty(fixture.Engine.Containers);
        Assert.Empty(fixture.TracesOf(half.Id));
        Assert.Empty(fixture.TracesOf(whole.Id));
    }

    [Fact]
    public async Task Tail_spans_rotated_files_and_follow_continues_after_it()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var log = new LogConfig
        {
            Type = "json-file",
            Config = new() { ["max-size"] = "1k", ["max-file"] = "5" },
        };
        var container = await fixture.RunAsync(
            "busybox=/bin/busybox; $busybox seq 1 30; while [ ! -e /tmp/go ]; do $busybox sleep 0.05; done; $busybox seq 31 60",
            new HostConfig { LogConfig = log }
        );
        var seen = new List<string>();
        await foreach (
            var line in fixture
                .Engine.Logs.Open(container)
                .ReadAsync(Everything with { Follow = true }, new CancellationTokenSource(EngineFixture.Deadline).Token)
        )
        {
            seen.Add(Encoding.UTF8.GetString(line.Text.Span).Trim());
            if (seen[^1] == "30")
            {
                await File.WriteAllTextAsync(Path.Combine(fixture.Roots.Mount(container.Id), "tmp/go"), "");
            }
        }

        Assert.Equal("60", seen[^1]);
        var tail = await ReadAsync(fixture, container, Everything with { Tail = 15 });
        Assert.Equal(Enumerable.Range(46, 15).Select(i => $"{i}\n"), tail.Select(l => l.Text));
    }

    private static async Task<List<(bool IsStderr, string Text)>> ReadAsync(EngineFixture fixture, Container container, LogRequest request)
    {
        List<(bool, string)> lines = [];
        await foreach (var line in fixture.Engine.Logs.Open(container).ReadAsync(request, CancellationToken.None))
        {
            lines.Add((line.IsStderr, Encoding.UTF8.GetString(line.Text.Span)));
        }

        return lines;
    }

    private static async Task WaitForAsync(Func<bool> condition, string what)
    {
        using var deadline = new CancellationTokenSource(EngineFixture.Deadline);
        using var tick = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!condition())
        {
            try
            {
                await tick.WaitForNextTickAsync(deadline.Token);
            }
            catch (OperationCanceledException)
            {
                Assert.Fail("timed out waiting for " + what);
            }
        }
    }
}

using System.Globalization;
using Swarm.Linux;

namespace Swarm.Engine.Tests.Containers;

/// <summary>The idle shim, which is started before a container needs it.</summary>
public sealed class IdleShimTests
{
    [Fact]
    public async Task Idle_shim_is_started_after_a_container_and_used_by_the_next()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var first = await fixture.RunAsync("sleep 1000");
        var waiting = await WaitingAsync(fixture);
        Assert.NotEqual(ProcessFacts.ParentOf(first.State.Pid), waiting);
        var second = await fixture.RunAsync("sleep 1000");

        // Older versions of crun return before their child has ended, which is the container's first parent.
        await EngineFixture.UntilAsync("the idle shim is the parent", () => ProcessFacts.ParentOf(second.State.Pid) == waiting);
        Assert.NotEqual(waiting, await WaitingAsync(fixture));
    }

    [Fact]
    public async Task Killed_idle_shim_does_not_fail_the_next_start()
    {
        await using var fixture = await EngineFixture.StartAsync();
        await fixture.RunAsync("sleep 1000");
        Assert.True(ChildProcess.Signal(await WaitingAsync(fixture), Signal.Kill));
        var container = await fixture.CreateAsync("exit 4");
        var exit = container.NextExit; // taken before the start, so that it is the exit of this run
        await fixture.Engine.Lifecycle.StartAsync(container, default);
        Assert.Equal(4, (await exit.WaitAsync(EngineFixture.Deadline)).ExitCode);
    }

    [Fact]
    public async Task Idle_shim_ends_with_the_daemon()
    {
        await using var fixture = await EngineFixture.StartAsync();
        await fixture.RunAsync("sleep 1000");
        var waiting = await WaitingAsync(fixture);
        await fixture.RestartAsync();
        await EngineFixture.UntilAsync("it ends", () => ChildProcess.HasEnded(waiting));
    }

    private static async Task<int> WaitingAsync(EngineFixture fixture)
    {
        await EngineFixture.UntilAsync("a shim waits", () => Waiting(fixture).Count == 1);
        return Waiting(fixture)[0];
    }

    /// <summary>The idle shim writes errors to the daemon's folder until it has a bundle.</summary>
    private static List<int> Waiting(EngineFixture fixture) =>
        [
            .. Directory
                .GetDirectories("/proc")
                .Select(folder => int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var pid) ? pid : 0)
                .Where(pid =>
                    pid > 0 && new FileInfo($"/proc/{pid}/fd/2").LinkTarget == Path.Combine(fixture.Options.ExecRoot, "shim.err")
                ),
        ];
}

using System.Globalization;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Runtime;

namespace Swarm.Engine.Tests.Containers;

/// <summary>A run leaves nothing behind in the kernel, whether the shim cleans up itself or calls the runtime.</summary>
public sealed class EndOfRunTests
{
    private const string UntilGo = "while [ ! -e /tmp/go ]; do sleep 0.02; done";

    [Fact]
    public async Task Ended_run_leaves_no_cgroups_and_no_runtime_state()
    {
        await using var fixture = await EngineFixture.StartAsync();
        await EndAsync(fixture, await fixture.RunAsync(UntilGo), _ => { });
    }

    /// <summary>systemd and Docker create nested cgroups in privileged containers.</summary>
    [Fact]
    public async Task Ended_run_leaves_no_nested_cgroups_in_the_first_hierarchy()
    {
        await using var fixture = await EngineFixture.StartAsync();
        await EndAsync(fixture, await fixture.RunAsync(UntilGo), groups =>
            Directory.CreateDirectory(Path.Combine(groups[0], "inner", "most"))
        );
    }

    /// <summary>The shim has removed the cgroups of the other hierarchies by then.</summary>
    [Fact]
    public async Task Ended_run_leaves_no_nested_cgroups_in_the_last_hierarchy()
    {
        await using var fixture = await EngineFixture.StartAsync();
        await EndAsync(fixture, await fixture.RunAsync(UntilGo), groups =>
            Directory.CreateDirectory(Path.Combine(groups[^1], "inner", "most"))
        );
    }

    [Fact]
    public async Task Process_that_outlives_the_first_one_in_the_hosts_pid_namespace_is_killed()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var script = "setsid sleep 1000 & echo $! > /tmp/pid; " + UntilGo;
        var container = await fixture.RunAsync(script, new HostConfig { PidMode = "host" });
        var file = Path.Combine(fixture.Roots.Mount(container.Id), "tmp/pid");
        var outliving = 0;
        await EngineFixture.UntilAsync("it sleeps in a session of its own", () =>
            File.Exists(file)
            && int.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out outliving)
            && NameOf(outliving) == "sleep"
            && ProcessFacts.SessionOf(outliving) == outliving
        );
        await EndAsync(fixture, container, _ => { });
        await EngineFixture.UntilAsync("it is killed", () => !Directory.Exists($"/proc/{outliving}"));
    }

    /// <summary>
    /// crun creates a folder for each container at the mount point of an unmounted unified tree, and never removes it.
    /// </summary>
    [Fact]
    public async Task Runtime_does_not_see_the_unified_cgroup_tree_of_a_hybrid_host()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000");
        var root = $"/proc/{ProcessFacts.ParentOf(container.State.Pid)}/root";
        var hidden = fixture.Engine.Cgroups is { Mode: CgroupMode.Hybrid, UnifiedHasControllers: true };
        Assert.Equal(
            Directory.GetDirectories(CgroupLayout.Root).Where(path => !hidden || path != CgroupLayout.Unified).Order(),
            Directory.GetDirectories(root + CgroupLayout.Root).Select(path => path[root.Length..]).Order()
        );
    }

    private static async Task EndAsync(EngineFixture fixture, Container container, Action<List<string>> change)
    {
        var memberships = File.ReadLines($"/proc/{container.State.Pid}/cgroup")
            .Where(line => line.EndsWith(container.Id, StringComparison.Ordinal));
        var groups = CgroupLayout.FoldersOf(fixture.Engine.Specs.CgroupPath(container.Record), memberships).ToList();
        Assert.NotEmpty(groups);
        Assert.All(groups, folder => Assert.True(Directory.Exists(folder), folder));
        change(groups);
        var exit = container.NextExit;
        await File.WriteAllTextAsync(Path.Combine(fixture.Roots.Mount(container.Id), "tmp/go"), "");
        Assert.Equal(0, (await exit.WaitAsync(EngineFixture.Deadline)).ExitCode);
        await EngineFixture.UntilAsync("nothing is left", () =>
            !groups.Exists(Directory.Exists) && !Directory.Exists(Path.Combine(fixture.Options.RuntimeStatePath, container.Id))
        );
    }

    private static string NameOf(int pid) => File.ReadAllText($"/proc/{pid}/comm").Trim();
}

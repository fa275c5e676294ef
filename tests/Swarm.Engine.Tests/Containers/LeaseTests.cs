using Swarm.Engine.Containers;
using Swarm.Engine.Records;
using Swarm.Engine.Shim;
using Swarm.Linux;
using Swarm.Testing;

namespace Swarm.Engine.Tests.Containers;

/// <summary>A shim kills its container at the end of a lease.</summary>
public sealed class LeaseTests
{
    private const string Serve = "trap '' TERM; while :; do sleep 0.05; done";

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Fact]
    public async Task Container_is_killed_at_the_end_of_a_lease_that_an_earlier_daemon_has_given()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await LeaseAsync(fixture);
        var end = BootClock.Now + TimeSpan.FromSeconds(1);
        fixture.Engine.Leases.Set(container, end);

        await fixture.RestartAsync();

        var adopted = Assert.Single(fixture.Engine.Containers);
        var state = await ContainerEngine.WaitAsync(adopted, WaitCondition.NotRunning).WaitAsync(EngineFixture.Deadline);
        Assert.True(BootClock.Now >= end);
        Assert.Equal((137, LeaseState.Expired), (state.ExitCode, adopted.State.LeaseAtEnd));
    }

    [Fact]
    public async Task Renewed_and_lifted_leases_leave_their_containers_running()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var (renewed, lifted, witness) = (await LeaseAsync(fixture), await LeaseAsync(fixture), await LeaseAsync(fixture));
        var end = BootClock.Now + TimeSpan.FromSeconds(3);

        fixture.Engine.Leases.Set(renewed, end);
        fixture.Engine.Leases.Set(lifted, end);
        fixture.Engine.Leases.Set(witness, end + TimeSpan.FromSeconds(1));
        fixture.Engine.Leases.Set(renewed, end + Day);
        fixture.Engine.Leases.Set(lifted, end: null);

        await ContainerEngine.WaitAsync(witness, WaitCondition.NotRunning).WaitAsync(EngineFixture.Deadline);
        Assert.Equal((true, true), (renewed.State.IsRunning, lifted.State.IsRunning));
        Assert.Equal((true, false), (fixture.Engine.Leases.Has(renewed), fixture.Engine.Leases.Has(lifted)));
    }

    [Fact]
    public async Task Container_that_ends_by_itself_says_that_it_had_a_lease()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await LeaseAsync(fixture);

        await fixture.Engine.Lifecycle.KillAsync(container, "KILL", container.Id, default);

        Assert.Equal(LeaseState.Held, container.State.LeaseAtEnd);
    }

    [Fact]
    public void Lease_is_renewed_on_a_full_file_system()
    {
        using var disk = new SmallDisk(kibibytes: 64);
        LeaseFile.Write(disk.Folder, Day);
        disk.Fill();

        LeaseFile.Write(disk.Folder, 2 * Day);

        Assert.Equal(2 * Day, LeaseFile.Read(disk.Folder));
    }

    private static async Task<Container> LeaseAsync(EngineFixture fixture)
    {
        var container = await fixture.RunAsync(Serve);
        fixture.Engine.Leases.Set(container, BootClock.Now + Day);
        await EngineFixture.UntilAsync("the shim enforces the lease", () => ContainerLeases.IsEnforced(container));
        return container;
    }
}

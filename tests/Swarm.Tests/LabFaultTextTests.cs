using Swarm.Commands.Labs;
using Swarm.Lab.Network;
using Swarm.Lab.Processes;
using Swarm.Lab.Tests;

namespace Swarm.Tests;

public sealed class LabFaultTextTests
{
    private static readonly LinkQuality Slow = new() { Delay = TimeSpan.FromMilliseconds(40) };

    [Fact]
    public void Links_of_the_same_quality_share_a_line()
    {
        var lab = Records.Lab(managers: 3, workers: 0);
        var two = lab with { Links = ShapedLink.Change(lab, [("m1", "m2"), ("m2", "m1")], Slow) };
        Assert.Equal(["links: delay 40 ms on m1->m2 m2->m1"], LabNetworkCommands.Describe(two));
        var all = lab with { Links = ShapedLink.Change(lab, [], Slow) };
        Assert.Equal(["links: delay 40 ms on all"], LabNetworkCommands.Describe(all));
    }

    [Fact]
    public void Dead_relay_is_reported_until_it_is_replaced()
    {
        var self = ProcFs.Find(Environment.ProcessId)!.Identity;
        var lab = Records.Lab() with { Relay = self };
        Assert.Empty(LabNetworkCommands.Describe(lab));

        // The process id is in use, but by another process than the recorded one.
        Assert.Equal(
            ["links: the process that simulates them died, and their packets are lost: use 'link' again, or 'heal'"],
            LabNetworkCommands.Describe(lab with { Relay = self with { StartTime = 1 } })
        );
    }
}

using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Managers;

public sealed class DivergenceTests
{
    [Fact]
    public async Task Contradicted_manager_guards_its_state_while_its_disk_refuses_the_proof()
    {
        // A snapshot would replace the entries that prove the contradiction.
        await using var lab = new ScriptedLab { HasRealThresholds = true };
        await lab.UpAsync(managers: 3, workers: 0, diskBytes: 256 << 20);
        await lab.RunAsync("lab kill --daemon-only m3; within m3 'cp -a swarm/raft copy'; lab restart m3");
        await lab.WriteThroughAsync("m3");
        await lab.RunAsync("lab kill --daemon-only m2");
        await lab.WriteThroughAsync("m1", entries: 30);
        var term = await lab.TermOfAsync("m1");

        // m1 must still know that its entries are committed, so it does not restart.
        await lab.RunAsync("lab pause m1; lab kill --daemon-only m3; within m1 'chattr +i swarm/raft'");
        await lab.RunAsync("within m3 'find swarm/raft -type f -delete; cp -a copy/. swarm/raft'; lab restart m2 m3");
        await lab.PassTermAsync("m2", term + 1);
        await lab.RunAsync("lab resume m1");
        await lab.ExpectAsync("swarm info; lab logs m1", "its state differs", "diverged");
        Assert.Contains("no other manager has", (await lab.TryAsync("swarm leave")).Output);

        await lab.ExpectAsync("within m1 'chattr -i swarm/raft; ls swarm/raft'", "diverged");
    }
}

using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd;

public sealed class LostExecTests
{
    [Fact]
    public async Task Exec_fails_if_the_daemon_of_its_task_dies_meanwhile()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 1);
        await lab.RunAsync("swarm service create --name db --constraint node.role==worker --update-monitor 1ms busybox sleep 900");
        var exec = lab.TryAsync("swarm exec db sh -c 'echo begun; sleep 900' >output");
        await lab.ExpectAsync("cat output", "begun");

        await lab.RunAsync("lab kill --daemon-only w1");

        Assert.Equal(1, (await exec).ExitCode);
        Assert.Contains("may or may not have run", (await exec).Output);
    }
}

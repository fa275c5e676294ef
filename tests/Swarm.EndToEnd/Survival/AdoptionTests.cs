using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Survival;

public sealed class AdoptionTests
{
    [Fact]
    public async Task Daemon_adopts_a_renamed_task_with_its_network()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 0);
        await lab.RunAsync(
            """
            swarm network create -d overlay --subnet 10.9.0.0/24 front
            swarm service create -q --name web --network front --no-resolve-image --update-monitor 1ms busybox sleep 9000
            swarm rename $(swarm ps -q) renamed; lab restart m1
            """
        );
        await lab.ExpectAsync("swarm exec renamed busybox ip address", "inet 10.9.0.");
    }
}

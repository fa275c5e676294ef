using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Survival;

/// <summary>A team whose cluster is nearly full follows the advice that it gets.</summary>
public sealed class RoomTests
{
    [Fact]
    public async Task Database_gets_room_by_a_rebalance_and_keeps_it_through_a_power_cut()
    {
        const string replicas = "swarm service ls --format '{{.Name}} {{.Replicas}}' | xargs";
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 1);
        await lab.RunAsync(
            """
            percent=$(($(swarm node inspect --format '{{.Description.Resources.MemoryBytes}}' w1) / 100))
            create() { swarm service create --stop-signal KILL --update-monitor 0s --restart-delay 1s "$@" busybox sleep 1d; }
            create -q --name web --replicas 4 --reserve-memory $((21 * percent))
            create -d --name db --constraint node.hostname==w1 --mount src=data,dst=/data --reserve-memory $((60 * percent))
            """
        );
        await lab.ExpectAsync("swarm service ps --no-trunc db", "`swarm rebalance db` moves other tasks off node w1");

        Assert.Matches(@"web\.\d +\w+ +w1 +m1", await lab.RunAsync("swarm rebalance db"));
        await lab.ExpectAsync(replicas, "db 1/1 web 4/4");
        await lab.ExpectAsync("swarm node inspect --pretty w1", "(81.0%)");

        await lab.RunAsync("swarm exec db sh -c 'echo kept >/data/order; sync /data/order /data'; swarm service scale -d web=8");
        await lab.ExpectAsync(replicas, "db 1/1 web 5/8");
        await lab.RunAsync("lab kill m1 w1; lab restart m1 w1");

        await lab.ExpectAsync("swarm exec db cat /data/order", "kept");
        await lab.ExpectAsync(replicas, "db 1/1 web 5/8");
    }
}

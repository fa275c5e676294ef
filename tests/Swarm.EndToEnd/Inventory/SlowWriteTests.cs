namespace Swarm.EndToEnd.Inventory;

/// <summary>Linux sets the times of a file when a write begins, so a copy cannot tell from them that one is still in progress.</summary>
public sealed class SlowWriteTests
{
    [Fact]
    public async Task Standby_and_move_have_a_write_that_outlasts_their_passes()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 1, diskBytes: 1L << 30);
        await lab.RunAsync(
            """
            swarm service create --name db --no-resolve-image --stop-signal KILL --constraint node.role==worker --mount src=db,dst=/v \
                --label swarm.volume.standby=1s --label swarm.volume.freeze=2s --update-monitor 1ms busybox sleep 9000
            swarm service update -d --constraint-rm node.role==worker db
            """
        );
        await lab.RunAsync("swarm exec db sh -c 'head -c 12m /dev/urandom >/dev/shm/new; head -c 12m /dev/zero >/v/f; sync'");
        var standby = $"{lab.Lab.Paths("m1").Data}/volumes/.aside-*/_data/f";
        await lab.ExpectAsync($"wc -c {standby}", $"{12 << 20}");

        var hash = await lab.RunAsync(
            """
            lab throttle w1 --write 1m >/dev/null
            swarm exec db sh -c 'dd if=/dev/shm/new of=/v/f bs=12M oflag=direct conv=notrunc,fsync status=none; md5sum </dev/shm/new'
            lab throttle w1 >/dev/null
            """
        );

        await lab.ExpectAsync($"cat {standby} | md5sum", hash);
        await lab.RunAsync("swarm volume move db m1");
        await lab.ExpectAsync("swarm exec db sh -c 'md5sum </v/f'", hash);
    }
}

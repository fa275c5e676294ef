using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Survival;

/// <summary>What programs without timeouts see when a database's node or the holder of a floating address falls silent.</summary>
public sealed class LostDatabaseTests
{
    private const string Sessions = "swarm exec client sh -c 'echo open: $(netstat -tn | grep -c ESTABLISHED)'";

    [Fact]
    public async Task Clients_keep_a_task_without_a_daemon_lose_a_dead_one_and_reach_its_standby()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 2);
        await lab.RunAsync(
            """
            swarm network create --driver overlay back
            create() { swarm service create -q --network back --stop-signal KILL --update-monitor 0s "$@"; }
            swarm node update --availability pause w2
            create --name db --mount src=data,dst=/data --publish 8080:80 --constraint node.role==worker --label swarm.volume.standby=1s \
                busybox sh -c '[ -e /data/row ] || echo first >/data/row; exec nc -ll -p 80 -e sh -c "cat /data/row; cat"'
            create --name client --constraint node.role==manager busybox sleep 1d
            swarm node update --availability active w2
            swarm exec client sh -c '(sleep 1d | nc db 80) >/dev/null 2>&1 &'
            """
        );
        const string query = "swarm exec client nc -w 60 db 80 -e sh -c 'head -n 1 >&2'";
        var visit = $"nsenter --net={lab.Outside.Namespace} curl -sv --http0.9 -m 60 -o /dev/null {lab.AddressOf("m1")}:8080";
        await lab.ExpectAsync(Sessions, "open: 1");

        // The standby's age shows when the daemon has been away for longer than a node needs to give a task up.
        await lab.ExpectAsync("swarm volume ls --cluster --filter node=w2", " s old");
        await lab.RunAsync("lab kill --daemon-only w1");
        await lab.ExpectAsync("swarm volume ls --cluster | grep -E ' ([89]|[1-9][0-9]+) s old'", "standby");
        Assert.Equal(("open: 1", "first"), (await lab.RunAsync(Sessions), await lab.RunAsync(query)));

        await lab.RunAsync("lab kill w1");
        await lab.ExpectAsync(Sessions, "open: 0");
        await lab.RefuseAsync(query, "Connection refused");
        await lab.ExpectAsync(visit, "Connection refused");

        await lab.RunAsync("lab restart w1; swarm service update -d --label-add swarm.volume.switch=after=10s,max-age=5m db");
        await lab.ExpectAsync("swarm volume ls --cluster", "switches after 10 s");
        await lab.RunAsync("lab kill --daemon-only w1");
        await lab.ExpectAsync("swarm service ps db --format '{{.Node}} {{.CurrentState}}'", "w2 Running");
        await lab.ExpectAsync(query, "first");
        await lab.ExpectAsync("swarm doctor", "seconds of writes are lost");
        await lab.RunAsync("lab restart w1");
        await lab.ExpectAsync("on w1 ps --all --format '{{.Status}}' --latest; swarm volume ls --cluster", "Exited (137)", "aside");
    }

    [Fact]
    public async Task Subscriber_at_a_floating_address_is_reset_when_the_holder_is_lost()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 3, workers: 0);
        var address = $"10.77.{lab.Lab.Record.Index}.250";
        var findHolder = $"swarm proxy ls 2>/dev/null | grep '^{address} ' | grep -Eo 'm[1-3]' | head -n 1";
        await lab.RunAsync($"swarm proxy update --floating-address {address}");
        await lab.ExpectAsync(findHolder, "m");
        var holder = await lab.RunAsync(findHolder);
        await lab.RunAsync(
            $"""
            swarm service create -q --name broker --publish 1883:80 --constraint node.hostname=={holder} --stop-signal KILL \
                --update-monitor 0s busybox nc -ll -p 80 -e sh -c 'sleep 6; echo subscribed; cat'
            """
        );
        await lab.ExpectAsync($"nsenter --net={lab.Outside.Namespace} bash -c ': </dev/tcp/{address}/1883' && echo listens", "listens");
        var subscriber = lab.TryAsync(
            $"nsenter --net={lab.Outside.Namespace} timeout 100 bash -c 'cat </dev/tcp/{address}/1883 >messages'"
        );
        await lab.ExpectAsync("cat messages", "subscribed");

        await lab.RunAsync($"lab kill {holder}");

        Assert.Contains("Connection reset by peer", (await subscriber).Output, StringComparison.Ordinal);
    }
}

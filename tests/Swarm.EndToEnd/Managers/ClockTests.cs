using System.Globalization;
using System.Text.RegularExpressions;
using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Managers;

/// <summary>Wrong clocks on real daemons (docs/reference/managers.md).</summary>
public sealed partial class ClockTests
{
    private const string Create = "swarm service create --no-resolve-image --stop-signal KILL --update-monitor 1ms";

    [Fact]
    public async Task Drain_through_a_late_manager_keeps_the_replicas_also_under_a_new_leader_that_is_ahead()
    {
        await using var lab = new ScriptedLab { HasClocks = true };
        await lab.UpAsync(managers: 3, workers: 1);

        // Only tasks on w1 become healthy, so they stay until the deadline.
        await lab.RunAsync(
            $$$"""
            for node in m1 m2 m3; do swarm node update --availability pause $node; done
            {{{Create}}} --name web --replicas 3 --update-order start-first --env 'NODE={{.Node.Hostname}}' \
                --health-cmd 'test $NODE = w1' --health-start-period 1h --health-start-interval 2s busybox sleep 900
            swarm node update --availability active m1
            """
        );
        await SetClockAsync(lab, "m2", TimeSpan.FromMinutes(-10));
        await SetClockAsync(lab, "m3", TimeSpan.FromMinutes(10));
        await lab.RunAsync("on m2 node update --availability drain w1");
        await lab.ExpectAsync("swarm service ps web", "Starting");
        await lab.RunAsync($"swarm leader transfer m3; {Create} --name later busybox sleep 900");

        Assert.Equal("3", await lab.RunAsync("swarm service ps -q --filter node=w1 --filter desired-state=running web | wc -l"));
    }

    [Fact]
    public async Task Task_that_succeeds_after_the_clock_was_set_back_runs_once_and_is_listed_first()
    {
        await using var lab = new ScriptedLab { HasClocks = true };
        await lab.UpAsync(managers: 1, workers: 0);
        await SetClockAsync(lab, "m1", TimeSpan.FromHours(3));
        await lab.RunAsync(
            $"{Create} -d --name migrate --restart-condition on-failure --restart-delay 1s --mount src=notes,dst=/notes "
                + "busybox sh -c 'test -e /notes/ready && echo ran >>/notes/runs'"
        );
        await lab.ExpectAsync("swarm service ps migrate", "Failed");
        await lab.RunAsync("lab kill --daemon-only m1; lab clock m1 reset; lab restart m1");
        await lab.RunAsync("swarm run --rm -v notes:/notes busybox touch /notes/ready");

        await lab.ExpectAsync("swarm service ps --format '{{.DesiredState}} {{.CurrentState}}' migrate | head -n 1", "Shutdown Complete");
        await lab.RunAsync($"{Create} --name later busybox sleep 900");
        Assert.Equal("ran", await lab.RunAsync("swarm run --rm -v notes:/notes busybox cat /notes/runs"));
    }

    [Fact]
    public async Task Step_of_the_clock_does_not_end_a_start_period_even_for_the_next_daemon()
    {
        await using var lab = new ScriptedLab { HasClocks = true };
        await lab.UpAsync(managers: 1, workers: 0);
        await lab.RunAsync(
            "swarm run -d --name slow --health-cmd false --health-retries 1 --health-interval 200ms "
                + "--health-start-period 9m --health-start-interval 200ms busybox sleep 900"
        );
        await lab.RunAsync("lab clock m1 +10m; lab restart m1");

        await lab.ExpectAsync("swarm inspect --format '{{len .State.Health.Log}} probes' slow", "5 probes");
        Assert.Equal("starting", await lab.RunAsync("swarm inspect --format '{{.State.Health.Status}}' slow"));
    }

    /// <summary>With tiny thresholds, the store's time is days behind.</summary>
    [Fact]
    public async Task Commands_show_the_time_of_day_also_after_a_restore()
    {
        var start = DateTimeOffset.UtcNow.AddSeconds(-1);
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 0);
        await lab.RunAsync(
            $"""
            echo a | swarm secret create key -; echo a | swarm config create note -; swarm network create -d overlay net
            {Create} --name web --network net busybox sleep 900; swarm service update --env-add A=1 web
            swarm service create -d --no-resolve-image --name job --mode replicated-job --constraint node.id==none busybox true
            swarm backup state.backup
            """
        );
        await CheckAsync("swarm inspect $(swarm service ps -q web job)");
        await lab.RunAsync("swarm leave --force; swarm init --advertise-addr eth0; swarm restore state.backup");
        await CheckAsync("swarm info --format '{{json .Swarm.Cluster}}'");

        async Task CheckAsync(string further)
        {
            var shown = await lab.RunAsync(
                "swarm service inspect web job; TZ=UTC swarm service history --format json web; swarm node inspect self; "
                    + $"swarm network inspect net; swarm secret inspect key; swarm config inspect note; {further}"
            );
            var times = Time().Matches(shown).Select(time => DateTimeOffset.Parse(time.Value + "Z", CultureInfo.InvariantCulture)).ToList();
            Assert.True(times.Count >= 16 && times.TrueForAll(time => time >= start && time <= DateTimeOffset.UtcNow), shown);
        }
    }

    private static async Task SetClockAsync(ScriptedLab lab, string node, TimeSpan error)
    {
        await lab.Lab.SetClockAsync([node], error, default);
        var seen = $"$(date +%s -d $(on {node} info --format '{{{{.SystemTime}}}}')) - $(date +%s)";
        await lab.ExpectAsync($"echo off by $((({seen} - ({error.TotalSeconds})) / 60)) minutes", "off by 0 minutes");
    }

    [GeneratedRegex(@"2\d{3}-\d\d-\d\d[T ]\d\d:\d\d:\d\d")]
    private static partial Regex Time();
}

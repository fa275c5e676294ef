using System.Globalization;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>
/// Refreshes the standby of MariaDB and backs it up, while a client updates 25 random rows a second in one table of 5 GB. The client also
/// commits a row every 10 ms, and the longest time between two of them is the stall. It fails unless the standby starts with the table.
/// </summary>
internal sealed class BusyFileBenchmark(LabApi lab, Contender contender, string fileSystem, Results results)
{
    private const string Functions = """
        swarm() { "$0" "$@"; }
        sql() { swarm exec db mariadb -NB --delimiter=// -e "$1" ${2-bench}; }
        await() { until "$@" 2>&1; do [ $SECONDS -lt 600 ]; sleep 0.5; done; }
        taken() { curl -s --unix-socket "${DOCKER_HOST#unix://}" http://engine/swarm/volumes/db | grep -Eo '"TakenAt":"[^"]+"'; }
        has_changed() { local now; now=$(taken) && [ "$now" != "$1" ]; }
        refresh() { await has_changed "$(taken)"; }
        export SWARM_BACKUP_PASSPHRASE=word
        exec >/dev/null

        """;

    /// <summary>Without the low mark, InnoDB would keep the updates in its log for minutes, and leave the table's file alone.</summary>
    private const string Start = """
        swarm node update --availability pause w1
        swarm service create -q --name db --mount src=db,dst=/var/lib/mysql mariadb mariadbd --innodb-max-dirty-pages-pct-lwm=0.001
        swarm node update --availability active w1
        await sql 'create database bench' ''
        sql "create table big (id int primary key, n int, text varchar(7900)) charset ascii // create table ticks (at datetime(6))"
        sql "set unique_checks = 0, foreign_key_checks = 0 // insert into big select seq, 0, repeat(md5(seq), 240) from seq_1_to_620000"
        sql 'create procedure work() for i in 1..1000000 do
            insert into ticks values (sysdate(6)); do sleep(0.01); set @id = 1 + floor(rand() * 620000);
            if i % 4 = 0 then update big set n = n + 1 where id = @id; end if;
        end for'
        sql 'call work()' 2>&1 &
        swarm service update -d --label-add swarm.volume.standby=1s db
        refresh; refresh
        """;

    private readonly string _folder = Bench.Folder(lab);

    public static async Task MeasureAsync(Contender contender, int runs, Results results)
    {
        foreach (var fileSystem in (string[])["ext4", "xfs"])
        {
            await contender.InLabAsync("benchb", 1, 1, lab => new BusyFileBenchmark(lab, contender, fileSystem, results).RunAsync(runs));
        }
    }

    private async Task RunAsync(int runs)
    {
        await ShellAsync(
            $"""
            truncate -s 16G disk; mkfs.{fileSystem} -q disk; device=$(losetup --find --show --direct-io=on disk)
            nsenter -m -t {lab.Record.Node("m1").Daemon!.Pid} mount $device {lab.Paths("m1").Data}/volumes; losetup --detach $device
            swarm load -i {RealData.Images}/mariadb.tar
            {Start}
            """
        );
        for (var run = 0; run < runs; run++)
        {
            await MeasureAsync("a refresh", "refresh");
            using var client = lab.Connect("m1");
            Add("freeze for a refresh", (await client.ClusterVolumeAsync(volume: "db", default)).FreezeSeconds!.Value);
        }

        await ShellAsync("swarm service update -d --label-add swarm.volume.standby=1h db; sleep 30");
        for (var run = 0; run < runs; run++)
        {
            await MeasureAsync("a backup", "rm -rf saved; mkdir saved; swarm backup saved/ --volume db >&2");
        }

        var standby = lab.Paths("w1");
        await lab.KillAsync(["m1"], daemonOnly: true, default);
        await ShellAsync(
            $"""
            export DOCKER_HOST={standby.DockerHost}
            swarm load -i {RealData.Images}/mariadb.tar
            swarm run -d --name db -v "$(echo {standby.Data}/volumes/.aside-*/_data):/var/lib/mysql" mariadb
            await sql 'select 1'; sql 'check table big' | grep OK; [ "$(sql 'select count(*) from big where n > 0')" -gt 0 ]
            """
        );
    }

    private async Task MeasureAsync(string what, string script)
    {
        await ShellAsync("sql 'delete from ticks'");
        Add(what, await ShellAsync(script));
        await ShellAsync(
            "sql 'select max(gap) / 1e6 from (select timestampdiff(microsecond, lag(at) over (order by at), at) gap from ticks) g' >gap"
        );
        Add($"longest stall during {what}", double.Parse(await File.ReadAllTextAsync($"{_folder}/gap"), CultureInfo.InvariantCulture));
    }

    private void Add(string what, double seconds) =>
        results.Add($"{what} of a busy table of 5 GB on {fileSystem}", [seconds], "s", contender.Name);

    private Task<double> ShellAsync(string script) => Bench.ShellAsync(lab, contender.Client, _folder, Functions + script);
}

using System.Globalization;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>
/// Backs up PostgreSQL while a client commits a row every 10 ms, and takes the longest time between two rows as the freeze. It fails
/// unless the last backup of each size starts, and has every row from before its command. Needs pv.
/// </summary>
internal sealed class FreezeBenchmark(LabApi lab, Contender contender, Results results)
{
    private const string Functions = """
        swarm() { "$0" "$@"; }
        sql() { swarm exec "${2:-db}" psql -U postgres -h 127.0.0.1 -qtAc "$1"; }
        start() {
            swarm run -d --name "$1" -v "$1:/var/lib/postgresql/data" -e POSTGRES_PASSWORD=x -e PGPASSWORD=x postgres
            until sql 'select 1' "$1" 2>&1; do [ $SECONDS -lt 300 ]; sleep 0.2; done
        }
        export SWARM_BACKUP_PASSPHRASE=word
        exec >/dev/null

        """;

    private const string Backup = "swarm backup saved/ --volume db --pause >&2";

    /// <summary>The reader gives up after 30 seconds.</summary>
    private const string SlowBackup = """
        { curl -s -X POST --unix-socket "${DOCKER_HOST#unix://}" 'http://engine/volumes/db/export?pause=true' || true; } |
            pv --quiet --rate-limit 5m --size 150m --stop-at-size | [ "$(wc -c)" = $((150 << 20)) ]
        """;

    private readonly string _folder = Bench.Folder(lab);

    public static async Task MeasureAsync(Contender contender, int runs, Results results)
    {
        await BusyFileBenchmark.MeasureAsync(contender, runs, results);
        await contender.InLabAsync("benchf", 1, 0, lab => new FreezeBenchmark(lab, contender, results).RunAsync(runs));
    }

    private async Task RunAsync(int runs)
    {
        await ShellAsync($"swarm load -i {RealData.Images}/postgres.tar; start db; sql 'create table rows (at timestamptz)'");
        await FillAsync(scale: 50);
        await ShellAsync("swarm exec -d db pgbench -U postgres -n -c 2 -T 3600; sleep 20");
        for (var run = 0; run < runs; run++)
        {
            await MeasureAsync("1.5 GB under pgbench", Backup);
            await ShellAsync("sync -f .; touch mark; sleep 5; swarm pause db; sync -f .");
            var data = $"{lab.Paths("m1").Data}/volumes/db/_data";
            var changed = $"cd {data}; find . -type f -newer {_folder}/mark -exec cp -a --parents --reflink=never -t {_folder}/copy {{}} +";
            results.Add("freeze for 1.5 GB under pgbench", [await ShellAsync($"mkdir copy; {changed}")], "s", "cp -a of the changed files");
            await ShellAsync("swarm unpause db; rm -r copy");
        }

        await RestoreAsync();
        await ShellAsync("sql \"select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'pgbench'\"");
        await FillAsync(scale: 270);
        for (var run = 0; run < runs; run++)
        {
            await MeasureAsync("5 GB, through a reader of 5 MB/s for 30 s", SlowBackup);
            await MeasureAsync("5 GB, of which one small table is written", Backup);
        }

        await RestoreAsync();
    }

    private Task<double> FillAsync(int scale) =>
        ShellAsync($"swarm exec db pgbench -U postgres -iqs {scale} 2>&1; sql vacuum; sql checkpoint; sync -f .; sleep 5");

    private async Task MeasureAsync(string what, string backup)
    {
        await ShellAsync(
            """
            rm -rf saved; mkdir saved; sql 'truncate rows'
            sql 'do $$ begin loop insert into rows values (clock_timestamp()); commit; perform pg_sleep(0.01); end loop; end $$' 2>&1 &
            until [ "$(sql 'select count(*) from rows')" -gt 100 ]; do [ $SECONDS -lt 60 ]; sleep 0.2; done
            sql 'select count(*) from rows' >acknowledged
            """
        );
        results.Add($"backup of {what}", [await ShellAsync(backup)], "s", contender.Name);
        await ShellAsync(
            """
            sleep 0.1; sql "select pg_terminate_backend(pid) from pg_stat_activity where query like 'do %'"
            sql 'select extract(epoch from max(gap)) from (select at - lag(at) over (order by at) as gap from rows) as gaps' >gap
            """
        );
        var gap = double.Parse(await File.ReadAllTextAsync($"{_folder}/gap"), CultureInfo.InvariantCulture);
        results.Add($"freeze for {what}", [gap], "s", contender.Name);
    }

    private Task<double> RestoreAsync() =>
        ShellAsync(
            """
            swarm restore saved/ --volume db --as restored; start restored
            [ "$(sql 'select count(*) from rows' restored)" -ge "$(<acknowledged)" ]
            swarm rm -f restored; swarm volume rm restored
            """
        );

    private Task<double> ShellAsync(string script) => Bench.ShellAsync(lab, contender.Client, _folder, Functions + script);
}

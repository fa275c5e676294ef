using Swarm.Api.Client;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>
/// Keeps a standby of PostgreSQL under pgbench, and wipes the database's node at random moments. It fails unless each standby starts
/// and has every order from before its stated time. Needs the image of `chaos/examples/make-images postgres`.
/// </summary>
internal sealed class StandbyBenchmark(LabApi lab, string binary, string folder)
{
    private const int Wipes = 20;

    /// <summary>The client's output has the number of orders after each commit, with the time.</summary>
    private const string Functions = """
        swarm() { "$0" "$@"; }
        sql() { swarm exec db psql -U postgres -qtAc "$1"; }
        within_a_minute() { until "$@" 2>&1; do [ $SECONDS -lt 60 ]; sleep 0.02; done; }
        runs() { swarm service ps -f desired-state=running --format '{{.CurrentState}}' db | grep Running; }
        answers() { swarm exec db psql -U postgres -h 127.0.0.1 -c 'select 1'; }
        work() {
            swarm exec db pgbench -U postgres -n -c 2 -T 600 2>&1 &
            yes "insert into orders values (1); select count(*), extract(epoch from clock_timestamp()), pg_sleep(0.02) from orders;" |
                timeout 600 "$0" exec -i db psql -U postgres -qtA >orders 2>&1 &
        }
        exec >/dev/null

        """;

    public static Task MeasureAsync(string binary, Results results) =>
        Bench.InLabAsync("benchs", 1, 2, binary, lab => new StandbyBenchmark(lab, binary, Bench.Folder(lab)).RunAsync(results));

    /// <summary>Waits for a pass of the volume "data" that begins after this call.</summary>
    public static async Task<(double Seconds, double Freeze)> NextPassAsync(LabApi lab)
    {
        using var client = new EngineClient(EngineEndpoint.Parse(lab.Paths("m1").DockerHost));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        var start = TimeProvider.System.GetUtcNow();
        while (true)
        {
            if (await client.ClusterVolumeAsync("data", limit.Token) is { TakenAt: { } taken } volume && taken > start)
            {
                return ((TimeProvider.System.GetUtcNow() - taken).TotalSeconds, volume.FreezeSeconds!.Value);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, limit.Token);
        }
    }

    private async Task RunAsync(Results results)
    {
        await ShellAsync(
            $"""
            swarm load -i {Path.GetFullPath("artifacts/images/postgres.tar")}
            swarm service create -q --name db --constraint node.role==worker --label swarm.volume.standby=3s \
                --mount src=data,dst=/var/lib/postgresql/data -e PGDATA=/var/lib/postgresql/data \
                -e POSTGRES_PASSWORD=x -e PGPASSWORD=x postgres
            within_a_minute answers
            sql 'create table orders (n int)'
            swarm exec db pgbench -U postgres -iqs 10 2>&1
            """
        );
        List<double> passes = [],
            freezes = [],
            recoveries = [];
        var random = new Random(1);
        for (var wipe = 0; wipe < Wipes; wipe++)
        {
            await ShellAsync("work; within_a_minute test -s orders");
            await NextPassAsync(lab);
            var (seconds, freeze) = await NextPassAsync(lab);
            passes.Add(seconds);
            freezes.Add(freeze);
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(4000)), TimeProvider.System);
            recoveries.Add(await WipeAsync());
        }

        results.Add("pass of a standby under pgbench at scale 10", passes, "s");
        results.Add("freeze in the pass under pgbench", freezes, "s");
        results.Add("from recover --standby to a running task", recoveries, "s");
    }

    /// <summary>Returns the seconds from the command that recovers the volume to a running task.</summary>
    private async Task<double> WipeAsync()
    {
        await ShellAsync(
            """
            swarm volume ls --cluster -f name=data -f state=current --format '{{.Node}}' >home
            swarm lab wipe "$(<home)" 2>&1
            is_away() { swarm volume ls --cluster -qf state=away | grep data; }
            within_a_minute is_away
            """
        );
        var seconds = await ShellAsync("swarm volume recover data --standby >stated; within_a_minute runs");
        await ShellAsync(
            """
            within_a_minute answers
            stated=$(date +%s -d "$(grep -o '20.*Z' stated)")
            promised=$(awk -F '|' -v stated="$stated" 'NF == 3 && $2 < stated { orders = $1 } END { print orders }' orders)
            found=$(sql 'select count(*) from orders')
            echo "promised $promised orders, and found $found" >&2
            [ "$found" -ge "$promised" ]
            [ "$(sql 'select sum(abalance) = (select sum(delta) from pgbench_history) from pgbench_accounts')" = t ]
            rm orders
            swarm lab restart "$(<home)"
            swarm lab rejoin "$(<home)"
            """
        );
        return seconds;
    }

    private Task<double> ShellAsync(string script) => Bench.ShellAsync(lab, binary, folder, Functions + script);
}

using System.Diagnostics;
using LabApi = Swarm.Lab.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures how snapshots of three managers with 100,000 tasks in the store affect a client's writes. Services are
/// created and removed, each change is a log entry, and every ten thousand entries each manager takes a snapshot.
/// </summary>
internal static class SnapshotBenchmark
{
    private const int Services = 100,
        Clients = 2,
        Pairs = 8000;

    public static Task MeasureAsync(string binary, Results results) => Bench.InLabAsync("bench-snapshot", 3, 0, binary, async lab =>
        {
            using (var client = lab.Connect("m1"))
            {
                await MemoryBenchmark.FillAsync(client, Services);
            }

            var snapshots = new SnapshotWatch(
                Directory.GetDirectories(Bench.Host.LabData(lab.Record.Name), "snapshots", SearchOption.AllDirectories)
            );
            using var stop = new CancellationTokenSource();
            var watching = Task.Run(() => snapshots.WatchAsync(stop.Token));
            var (leader, _) = await Bench.LeaderAsync(lab);
            var writes = await Bench.OnThreadsAsync(Clients, client => Write(lab, leader, client));
            await stop.CancelAsync();
            await watching;
            snapshots.Report([.. writes.SelectMany(one => one)], "100,000 tasks by three managers", results);
        });

    private static List<(long Start, long End)> Write(LabApi lab, string manager, int client)
    {
        using var connection = new RawConnection(lab.Paths(manager).Socket);
        var writes = new List<(long, long)>(Pairs * 2);
        for (var i = 0; i < Pairs; i++)
        {
            var start = Stopwatch.GetTimestamp();
            var id = RawConnection.Text(
                connection.Send(
                    RawConnection.Post(
                        "/v1.44/services/create",
                        ServiceBenchmark.Service.Replace("NAME", $"brief-{client}-{i}", StringComparison.Ordinal)
                    )
                ),
                "ID"
            );
            var between = Stopwatch.GetTimestamp();
            connection.Send(RawConnection.Request("DELETE", $"/v1.44/services/{id}"));
            writes.AddRange([(start, between), (between, Stopwatch.GetTimestamp())]);
        }

        return writes;
    }
}

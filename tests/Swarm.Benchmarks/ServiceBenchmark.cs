using System.Diagnostics;

namespace Swarm.Benchmarks;

/// <summary>Measures writes and reads of services at the leader of three managers, which sync each write to disk.</summary>
internal static class ServiceBenchmark
{
    private const int Clients = 16,
        Listed = 150;
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(2);

    internal const string Service = """
        {"Name":"NAME","TaskTemplate":{"ContainerSpec":{"Image":"busybox:latest","Args":["sleep","infinity"]}},"Mode":{"Replicated":{"Replicas":0}}}
        """;

    public static Task MeasureAsync(Contender contender, int runs, Results results) => contender.InLabAsync("bench-api", 3, 0, async lab =>
        {
            var socket = lab.Paths((await Bench.LeaderAsync(lab)).Name).Socket;
            using (var connection = new RawConnection(socket))
            {
                for (var i = 0; i < Listed; i++)
                {
                    connection.Send(Create());
                }
            }

            var list = RawConnection.Request("GET", "/v1.44/services");
            await AddAsync($"`GET /services` with {Listed} services, {Clients} clients", Clients, () => list);
            await AddAsync("services created on three managers by 1 client", 1, Create);
            await AddAsync($"the same by {Clients} clients", Clients, Create);

            async Task AddAsync(string what, int clients, Func<byte[]> request) =>
                results.Add(what, await Bench.RepeatAsync(runs, _ => RateAsync(socket, clients, request)), "/s", contender.Name);
        });

    private static byte[] Create() =>
        RawConnection.Post("/v1.44/services/create", Service.Replace("NAME", $"s{Guid.NewGuid():N}", StringComparison.Ordinal));

    private static async Task<double> RateAsync(string socket, int clients, Func<byte[]> request)
    {
        var watch = Stopwatch.StartNew();
        var counts = await Bench.OnThreadsAsync(clients, _ =>
        {
            using var connection = new RawConnection(socket);
            var count = 0;
            for (; watch.Elapsed < Duration; count++)
            {
                connection.Send(request());
            }

            return count;
        });
        return counts.Sum() / watch.Elapsed.TotalSeconds;
    }
}

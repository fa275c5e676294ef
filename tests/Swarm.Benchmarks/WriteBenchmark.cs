using System.Diagnostics;
using System.Text.Json.Nodes;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures the writes of one client on one manager, among few services and among many. The labs of all contenders run at once and take
/// turns, because the speed of the machine drifts by half within seconds.
/// </summary>
internal sealed class WriteBenchmark(Contender contender, LabApi lab, RawConnection connection)
{
    private const int Batch = 100,
        TurnsPerRun = 10,
        Few = 300,
        Many = 3000;

    private int _present;

    private bool IsSwarm => contender.IsSwarm;

    public static Task MeasureAsync(List<Contender> contenders, int runs, Results results) => NestAsync(contenders, [], runs, results);

    internal static byte[] Create(string name) =>
        RawConnection.Post("/v1.44/services/create", ServiceBenchmark.Service.Replace("NAME", name, StringComparison.Ordinal));

    /// <summary>Starts the lab of the first contender, and those of the others while it runs. The innermost one measures all.</summary>
    private static Task NestAsync(List<Contender> contenders, WriteBenchmark[] started, int runs, Results results)
    {
        if (contenders is not [var contender, .. var others])
        {
            return Task.Run(() =>
            {
                Compare(started, Few, runs, results);
                Compare([.. started.Where(one => one.IsSwarm)], Many, runs, results);
            });
        }

        return contender.InLabAsync($"bench-write{others.Count}", 1, 0, async lab =>
        {
            using var connection = new RawConnection(lab.Paths("m1").Socket);
            await NestAsync(others, [.. started, new(contender, lab, connection)], runs, results);
        });
    }

    private static void Compare(WriteBenchmark[] all, int size, int runs, Results results)
    {
        Array.ForEach(all, one => one.Fill(size));
        var costs = Bench.InTurns(all, runs * TurnsPerRun).SelectMany(one => one.RunBatch());
        foreach (var alike in costs.GroupBy(cost => (cost.Kind, cost.Subject)))
        {
            var (what, subject) = ($"{alike.Key.Kind} among {size:N0} services", alike.Key.Subject);
            results.Add($"{what}, by one client", [.. alike.Select(cost => Batch / cost.Seconds)], "/s", subject);
            results.Add($"CPU time of one {what}", [1000 * alike.Average(cost => cost.CpuSeconds) / Batch], "ms", subject);
        }
    }

    private void Fill(int size)
    {
        for (; _present < size; _present++)
        {
            connection.Send(Create($"other{_present}"));
        }
    }

    private IEnumerable<Cost> RunBatch()
    {
        var names = Enumerable.Range(0, Batch).Select(_ => $"s{Guid.NewGuid():N}").ToList();
        yield return Send("create", names.ConvertAll(Create));
        yield return Send("update", names.ConvertAll(Update));
        yield return Send("delete", names.ConvertAll(name => RawConnection.Request("DELETE", $"/v1.44/services/{name}")));
    }

    private Cost Send(string kind, List<byte[]> requests)
    {
        var daemons = Bench.Daemons(lab);
        var (before, watch) = (Bench.CpuSeconds(daemons), Stopwatch.StartNew());
        requests.ForEach(request => connection.Send(request));
        return new Cost(kind, contender.Name, watch.Elapsed.TotalSeconds, Bench.CpuSeconds(daemons) - before);
    }

    private byte[] Update(string name)
    {
        var service = JsonNode.Parse(connection.Send(RawConnection.Request("GET", $"/v1.44/services/{name}")))!;
        service["Spec"]!["Labels"] = new JsonObject { ["changed"] = "yes" };
        return RawConnection.Post($"/v1.44/services/{name}/update?version={service["Version"]!["Index"]}", service["Spec"]!.ToJsonString());
    }

    private sealed record Cost(string Kind, string Subject, double Seconds, double CpuSeconds);
}

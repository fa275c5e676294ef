using System.Diagnostics;
using System.Text.Json.Nodes;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>Measures the writes of one client on one manager, among few services and among many.</summary>
internal static class WriteBenchmark
{
    private const int Batch = 100,
        Batches = 5;

    public static Task MeasureAsync(Contender contender, Results results) => contender.InLabAsync("bench-write", 1, 0, lab => Task.Run(() =>
            {
                using var connection = new RawConnection(lab.Paths("m1").Socket);
                var present = 0;
                foreach (var size in contender.IsSwarm ? new[] { 300, 3000 } : [300])
                {
                    for (; present < size; present++)
                    {
                        connection.Send(Create($"other{present}"));
                    }

                    foreach (
                        var costs in Enumerable.Range(0, Batches).SelectMany(_ => RunBatch(lab, connection)).GroupBy(cost => cost.Kind)
                    )
                    {
                        var what = $"{costs.Key} among {size:N0} services";
                        results.Add($"{what}, by one client", [Batch / costs.Average(cost => cost.Seconds)], "/s", contender.Name);
                        results.Add(
                            $"CPU time of one {what}",
                            [1000 * costs.Average(cost => cost.CpuSeconds) / Batch],
                            "ms",
                            contender.Name
                        );
                    }
                }
            }));

    private static IEnumerable<Cost> RunBatch(LabApi lab, RawConnection connection)
    {
        var names = Enumerable.Range(0, Batch).Select(_ => $"s{Guid.NewGuid():N}").ToList();
        yield return Send("create", names.ConvertAll(Create));
        yield return Send("update", names.ConvertAll(name => Update(connection, name)));
        yield return Send("delete", names.ConvertAll(name => RawConnection.Request("DELETE", $"/v1.44/services/{name}")));

        Cost Send(string kind, List<byte[]> requests)
        {
            var daemons = Bench.Daemons(lab);
            var (before, watch) = (Bench.CpuSeconds(daemons), Stopwatch.StartNew());
            requests.ForEach(request => connection.Send(request));
            return new Cost(kind, watch.Elapsed.TotalSeconds, Bench.CpuSeconds(daemons) - before);
        }
    }

    internal static byte[] Create(string name) =>
        RawConnection.Post("/v1.44/services/create", ServiceBenchmark.Service.Replace("NAME", name, StringComparison.Ordinal));

    private static byte[] Update(RawConnection connection, string name)
    {
        var service = JsonNode.Parse(connection.Send(RawConnection.Request("GET", $"/v1.44/services/{name}")))!;
        service["Spec"]!["Labels"] = new JsonObject { ["changed"] = "yes" };
        return RawConnection.Post($"/v1.44/services/{name}/update?version={service["Version"]!["Index"]}", service["Spec"]!.ToJsonString());
    }

    private sealed record Cost(string Kind, double Seconds, double CpuSeconds);
}

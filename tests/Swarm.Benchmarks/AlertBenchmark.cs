using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>Measures what a receiver of alerts costs an idle leader. Two labs are watched during the same minutes.</summary>
internal static class AlertBenchmark
{
    private const int Services = 3000;
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    public static Task MeasureAsync(Contender contender, int runs, Results results) =>
        contender.InLabAsync("bench-plain", 1, 0, plain => contender.InLabAsync("bench-alert", 1, 0, async alerting =>
            {
                await Bench.ShellAsync(
                    alerting,
                    contender.Client,
                    "/",
                    "echo http://127.0.0.1:1/shop | \"$0\" alert add shop ntfy >/dev/null"
                );
                Fill(plain);
                Fill(alerting);
                await Task.Delay(Period);
                for (var run = 0; run < runs; run++)
                {
                    var shares = await Task.WhenAll(CpuShareAsync(plain), CpuShareAsync(alerting));
                    results.Add($"CPU of an idle leader with {Services:N0} services", [shares[0]], "% of a core", contender.Name);
                    results.Add("the same with a receiver", [shares[1]], "% of a core", contender.Name);
                }
            }));

    private static void Fill(LabApi lab)
    {
        using var connection = new RawConnection(lab.Paths("m1").Socket);
        for (var number = 0; number < Services; number++)
        {
            connection.Send(WriteBenchmark.Create($"service{number}"));
        }
    }

    private static async Task<double> CpuShareAsync(LabApi lab)
    {
        var daemons = Bench.Daemons(lab);
        var before = Bench.CpuSeconds(daemons);
        await Task.Delay(Period);
        return (Bench.CpuSeconds(daemons) - before) / Period.TotalSeconds * 100;
    }
}

namespace Swarm.Benchmarks;

/// <summary>Measures the commands for single containers, with the docker client and with each engine's own client.</summary>
internal static class ContainerBenchmark
{
    private const int Repetitions = 20;

    public static Task MeasureAsync(Contender contender, int runs, Results results) => contender.InLabAsync("bench-run", 1, 0, async lab =>
        {
            await ShellAsync("for name in one two three; do docker run -d --name $name busybox sleep infinity; done");
            await AddAsync("`docker run --rm busybox true`", "docker run --rm busybox true");
            await AddAsync("the same with each engine's own client", "\"$0\" run --rm busybox true");
            await AddAsync("`docker exec` of `true`", "docker exec one true");
            await AddAsync("`swarm ps`; `docker ps`", "\"$0\" ps");

            async Task AddAsync(string what, string command)
            {
                var seconds = await Bench.RepeatAsync(runs, _ => ShellAsync($"for _ in {{1..{Repetitions}}}; do {command}; done"));
                results.Add(what, seconds.ConvertAll(all => all * 1000 / Repetitions), "ms", contender.Name);
            }

            Task<double> ShellAsync(string script) => Bench.ShellAsync(lab, contender.Client, "/", "exec >/dev/null; " + script);
        });
}

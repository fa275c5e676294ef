namespace Swarm.Benchmarks;

/// <summary>Measures what three managers without work cost, and how often busy CPUs make them elect a leader for no reason.</summary>
internal static class IdleManagerBenchmark
{
    private const int LoopsPerCpu = 16;
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(40);

    public static Task MeasureAsync(Contender contender, Results results) => contender.InLabAsync("bench-idle", 3, 0, async lab =>
        {
            await Task.Delay(OneNodeBenchmark.Settling);
            var daemons = Bench.Daemons(lab);
            var before = Bench.CpuSeconds(daemons);
            List<double> memory = [];
            while (memory.Count < Period.TotalSeconds)
            {
                await Task.Delay(TimeSpan.FromSeconds(1));
                memory.Add(OneNodeBenchmark.Memory(daemons));
            }

            Add("CPU of three idle managers", (Bench.CpuSeconds(daemons) - before) / Period.TotalSeconds * 100, "% of a core");
            Add("their mean memory (PSS)", memory.Average(), "MiB");

            // The kernel may share the CPUs between sessions, so each loop has its own.
            var (term, loop) = (await Bench.TermAsync(lab), $"setsid timeout {Period.TotalSeconds} sh -c 'while :; do :; done'");
            await Bench.ShellAsync(
                lab,
                contender.Client,
                "/",
                $"for _ in {{1..{LoopsPerCpu * Environment.ProcessorCount}}}; do {loop} & done; wait"
            );
            Add(
                $"elections in {Period.TotalSeconds} s beside {LoopsPerCpu} busy loops for each CPU",
                await Bench.TermAsync(lab) - term,
                ""
            );

            void Add(string what, double value, string unit) => results.Add(what, [value], unit, contender.Name);
        });
}

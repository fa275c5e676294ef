using Swarm.Benchmarks;
using Swarm.Benchmarks.Application;
using Swarm.Benchmarks.Convergence;
using Swarm.Benchmarks.Ingress;
using Swarm.Benchmarks.Mishaps;
using Swarm.Benchmarks.Traffic;
using Swarm.Benchmarks.Waits;

// Prints the measurements of docs/performance.md. The script `run` provides the binary and the peers, and passes its arguments on.
if (Environment.GetEnvironmentVariable("SWARM_BINARY") is not { } named || !File.Exists(named) || File.Exists(named + ".dll"))
{
    Console.Error.WriteLine("SWARM_BINARY must name the native swarm executable: tests/Swarm.Benchmarks/run builds it");
    return 1;
}

var binary = Path.GetFullPath(named);
var runs = args.Length > 0 && int.TryParse(args[0], out var number) ? number : 3;
var results = new Results();
List<Contender> contenders = [Contender.Swarm(binary)];
if (Environment.GetEnvironmentVariable("SWARM_EARLIER") is { } earlier)
{
    contenders.Add(Contender.Swarm(Path.GetFullPath(earlier)) with { Name = "the earlier Swarm" });
}

if (Environment.GetEnvironmentVariable("DOCKER_NODE") is { } dockerNode)
{
    contenders.Add(Contender.Docker(binary, dockerNode));
}

OrderedDictionary<string, Func<Task>> documented = new()
{
    ["containers"] = OnEach(ContainerBenchmark.MeasureAsync),
    ["node"] = OnEach(OneNodeBenchmark.MeasureAsync),
    ["services"] = OnEach(ServiceBenchmark.MeasureAsync),
    ["writes"] = () => WriteBenchmark.MeasureAsync(contenders, runs, results),
    ["managers"] = InTurns(contenders.Where(one => one.IsSwarm), IdleManagerBenchmark.MeasureAsync),
    ["labs"] = InTurns(contenders.Where(one => one.IsSwarm), LabBenchmark.MeasureSmallAsync),
    ["stack"] = InTurns(contenders, StackBenchmark.MeasureAsync),
    ["orchestration"] = InTurns(contenders, OrchestrationBenchmark.MeasureAsync),
    ["waits"] = InTurns(contenders, (contender, into) => WaitsBenchmark.MeasureAsync(contender, others: 0, into)),
    ["large-waits"] = InTurns(contenders, (contender, into) => WaitsBenchmark.MeasureAsync(contender, others: 300, into)),
    ["failover"] = OnEach(FailoverBenchmark.MeasureAsync),
    ["join"] = InTurns(contenders.Take(1), JoinBenchmark.MeasureAsync),
    ["mishaps"] = OnEach(MishapBenchmark.MeasureAsync),
    ["application"] = OnEach(ApplicationBenchmark.MeasureAsync),
    ["aborts"] = InTurns(contenders.Take(1), AbortBenchmark.MeasureAsync),
    ["large"] = InTurns(contenders.Where(one => one.IsSwarm), LabBenchmark.MeasureLargeAsync),
    ["ingress"] = () => IngressBenchmark.MeasureAsync(binary, results),
    ["network"] = () => NetworkBenchmark.MeasureAsync(contenders, runs, results),
    ["proxy"] = () => ProxyBenchmark.MeasureAsync(contenders.FindAll(one => one.IsSwarm), runs, results),
    ["crowd"] = () => CrowdBenchmark.MeasureAsync(binary, results),
    ["scheduler"] = async () =>
    {
        SchedulerBenchmark.Measure(results, runs);
        await DryRunBenchmark.MeasureAsync(results, runs);
    },
    ["store"] = () => StoreBenchmark.MeasureAsync(runs, results),
    ["doctor"] = () => Task.Run(() => DoctorBenchmark.Measure(results, runs)),
    ["memory"] = () => MemoryBenchmark.MeasureAsync(binary, 100, results),
    ["inventory"] = () => InventoryBenchmark.MeasureAsync(results),
    ["revisions"] = () => MemoryBenchmark.MeasureRevisionsAsync(binary, results),
    ["alerts"] = () => AlertBenchmark.MeasureAsync(contenders[0], runs, results),
    ["images"] = OnEach(ImageBenchmark.MeasureAsync),
    ["spread"] = () => SpreadBenchmark.MeasureAsync(binary, runs, results),
    ["backup"] = () => BackupBenchmark.MeasureAsync(binary, runs, results),
    ["freeze"] = OnSome(contenders.Where(one => one.IsSwarm), FreezeBenchmark.MeasureAsync),
    ["cleanup"] = InTurns(contenders.Where(one => one.IsSwarm), CleanupBenchmark.MeasureAsync),
    ["move"] = () => VolumeMoveBenchmark.MeasureAsync(binary, runs, results),
    ["standby"] = () => StandbyBenchmark.MeasureAsync(binary, results),
};

// These run only when they are named. They serve work on one part, and `million` and `entries` take a quarter of an hour each.
OrderedDictionary<string, Func<Task>> all = new(documented)
{
    ["million"] = () => MemoryBenchmark.MeasureAsync(binary, 1000, results),
    ["entries"] = () => EntryBenchmark.MeasureAsync(1_000_000, results),
    ["snapshot"] = () => SnapshotBenchmark.MeasureAsync(binary, results),
    ["tables"] = () => Task.Run(() => TableBenchmark.Measure(runs, results)),
    ["apply"] = () => ApplyBenchmark.MeasureAsync(runs, results),
    ["convergence"] = () => ConvergenceBenchmark.MeasureAsync(runs, results),
    ["etcd"] = () => EtcdBenchmark.MeasureAsync(runs, results),
};

var groups = args.Where(arg => !int.TryParse(arg, out _)).ToList();
if (runs < 1 || !groups.TrueForAll(all.ContainsKey))
{
    Console.Error.WriteLine($"usage: run [RUNS] [GROUP...]\nThe groups are: {string.Join(' ', all.Keys)}");
    return 2;
}

var failures = 0;
foreach (var group in groups.Count > 0 ? groups : [.. documented.Keys])
{
    Console.Error.WriteLine($"== {group}");
    try
    {
        await all[group]();
    }
    catch (Exception error)
    {
        // The other groups still give their figures.
        Console.Error.WriteLine($"the group {group} failed: {error}");
        failures++;
    }
}

Console.Out.Write(results.ToMarkdown());
return failures == 0 ? 0 : 1;

Func<Task> OnEach(Func<Contender, int, Results, Task> measure) => OnSome(contenders, measure);

Func<Task> OnSome(IEnumerable<Contender> some, Func<Contender, int, Results, Task> measure) =>
    async () =>
    {
        foreach (var contender in some)
        {
            await measure(contender, runs, results);
        }
    };

Func<Task> InTurns(IEnumerable<Contender> some, Func<Contender, Results, Task> measure) =>
    async () =>
    {
        foreach (var contender in Enumerable.Range(0, runs).SelectMany(_ => some))
        {
            await measure(contender, results);
        }
    };

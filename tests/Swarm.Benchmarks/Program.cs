using Swarm.Benchmarks;
using Swarm.Benchmarks.Convergence;
using Swarm.Benchmarks.Ingress;

// Prints the measurements of docs/performance.md: dotnet run --project tests/Swarm.Benchmarks -c Release -- [RUNS]
// [GROUP...]
//
// These groups require root and a built binary in SWARM_BINARY (./swarm native), and create and
// remove their own labs: process, node, failover, services, snapshot, orchestration (also requires the docker command),
// memory, million, ingress, backup (also requires zstd and GNU time), move (also requires rsync, socat and sshd),
// proxy (also requires wrk, nginx, traefik and caddy), spread (also requires docker-registry).
// turns compares the labs of three managers listed in SWARM_LABS=A,B, which must already run (`swarm lab up A --workers
// 0 --binary m1=...`).
// convergence and apply require root and run in their own namespaces.
// tables, scheduler, store and entries run in this process and on the disk of the current directory. etcd measures etcd
// as a reference for the machine.
// Without arguments, all groups run that take at most a few minutes. memory, million and entries each take up to a
// quarter of an hour.
var binary = Environment.GetEnvironmentVariable("SWARM_BINARY");
var runs = args.Length > 0 && int.TryParse(args[0], out var number) ? number : 5;
string[] groups = [.. args.Where(arg => !int.TryParse(arg, out _))];
if (groups.Length == 0)
{
    groups = ["process", "node", "failover", "services", "orchestration", "etcd", "tables", "scheduler", "store"];
}

const int Entries = 1_000_000;
var results = new Results();
foreach (var group in groups)
{
    if (
        group
            is "process"
                or "node"
                or "failover"
                or "services"
                or "snapshot"
                or "orchestration"
                or "memory"
                or "million"
                or "ingress"
                or "backup"
                or "move"
                or "proxy"
                or "spread"
        && (string.IsNullOrEmpty(binary) || !File.Exists(binary) || File.Exists(binary + ".dll"))
    )
    {
        Console.Error.WriteLine("SWARM_BINARY must name the native swarm executable (./swarm native builds artifacts/swarm/swarm)");
        return 1;
    }

    switch (group)
    {
        case "process":
            await ProcessBenchmark.MeasureAsync(binary!, results);
            break;
        case "node":
            await OneNodeBenchmark.MeasureAsync(binary!, runs, results);
            break;
        case "failover":
            await FailoverBenchmark.MeasureAsync(binary!, runs, results);
            break;
        case "services":
            await ServiceBenchmark.MeasureAsync(binary!, runs, results);
            break;
        case "snapshot":
            await SnapshotBenchmark.MeasureAsync(binary!, results);
            break;
        case "orchestration":
            await OrchestrationBenchmark.MeasureAsync(binary!, runs, results);
            break;
        case "turns":
            await ServiceBenchmark.CompareAsync((Environment.GetEnvironmentVariable("SWARM_LABS") ?? "").Split(','), runs, results);
            break;
        case "ingress":
            await IngressBenchmark.MeasureAsync(binary!, results);
            break;
        case "backup":
            await BackupBenchmark.MeasureAsync(binary!, runs, results);
            break;
        case "move":
            await VolumeMoveBenchmark.MeasureAsync(binary!, runs, results);
            break;
        case "proxy":
            await ProxyBenchmark.MeasureAsync(binary!, runs, results);
            break;
        case "spread":
            await SpreadBenchmark.MeasureAsync(binary!, runs, results);
            break;
        case "memory":
            await MemoryBenchmark.MeasureAsync(binary!, 100, "", results);
            break;
        case "million":
            await MemoryBenchmark.MeasureAsync(binary!, 1000, "<= 2,048 MiB", results);
            break;
        case "etcd" when EtcdBenchmark.Unavailable is { } missing:
            Console.Error.WriteLine(missing);
            break;
        case "etcd":
            await EtcdBenchmark.MeasureAsync(runs, results);
            break;
        case "store":
            await StoreBenchmark.MeasureAsync(runs, results);
            break;
        case "entries":
            await EntryBenchmark.MeasureAsync(Entries, results);
            break;
        case "tables":
            TableBenchmark.Measure(runs, results);
            break;
        case "apply":
            await ApplyBenchmark.MeasureAsync(runs, results);
            break;
        case "convergence":
            await ConvergenceBenchmark.MeasureAsync(runs, results);
            break;
        case "scheduler":
            SchedulerBenchmark.Measure(results, runs);
            break;
        default:
            Console.Error.WriteLine($"unknown group {group}");
            return 1;
    }
}

Console.Out.Write(results.ToMarkdown());
return 0;

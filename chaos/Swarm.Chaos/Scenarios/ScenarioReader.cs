using Swarm.Chaos.Faults;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Stores;
using Swarm.Chaos.Yaml;
using Swarm.Linux;

namespace Swarm.Chaos.Scenarios;

/// <summary>Reads scenario files. Unknown keys are errors.</summary>
public static class ScenarioReader
{
    private const int MaxManagers = 9;
    private const int MaxWorkers = 20;
    private const int MaxAtOnce = 1000;

    private static readonly TimeSpan DefaultConverge = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan DefaultDuration = TimeSpan.FromSeconds(30);
    private static readonly ClusterShape DefaultCluster = new(3, 2, null);

    /// <summary>A pause outlasts the timeout of the probes by this time, so that a request which hangs is seen.</summary>
    private static readonly TimeSpan HangMargin = TimeSpan.FromSeconds(0.5);

    /// <summary>Without a timeout, this suffices for a remark on the requests that wait.</summary>
    private static readonly TimeSpan ShortestHang = TimeSpan.FromSeconds(3);

    /// <exception cref="ScenarioException">The file cannot be read or is invalid.</exception>
    public static Scenario Load(string path)
    {
        try
        {
            using var text = new StringReader(TextFile.Read(path));
            return Read(path, text);
        }
        catch (TextFileException e)
        {
            throw new ScenarioException(e.Message, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ScenarioException($"cannot read {path}: {e.Message}", e);
        }
    }

    /// <param name="path">Used in messages. The scenario's name must match the file name.</param>
    public static Scenario Read(string path, TextReader text)
    {
        (string Name, long Seed)? known = null;
        try
        {
            var map = YamlMap.Parse(path, text);
            var name = map.Text("name");
            if (name.IndexOfAny(Path.GetInvalidFileNameChars()) >= 0)
            {
                throw map.Wrong("name", "'name' is also the name of the report's folder, so it cannot contain '/'");
            }

            known = (name, map.Number("seed", 0, int.MaxValue, 1));
            return Read(path, map, name) with { Seed = known.Value.Seed };
        }
        catch (YamlMapException e)
        {
            throw new ScenarioException(e.Message, e.InnerException) { Scenario = known };
        }
    }

    private static Scenario Read(string path, YamlMap map, string name)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        if (map.Has("running"))
        {
            return Running(map, name, folder);
        }

        var stack = StackReader.Read(map, folder);
        if (stack is null && name != Path.GetFileNameWithoutExtension(path))
        {
            throw map.Wrong("name", $"name '{name}' does not match the file name");
        }

        var story = stack is null ? map.Text("story") : map.TextOrNull("story");
        var cluster = stack is null || map.Has("cluster") ? Cluster(map.Map("cluster"), hasStack: stack is not null) : DefaultCluster;
        var hasCycles = stack is not null && map.Has("cycles");
        var calls = stack is null ? null : StackReader.Calls(stack.Content, folder);
        var (faults, duration) = hasCycles ? Cycles(map, cluster, calls!, stack!.Probes) : Timeline(map, cluster, calls);
        faults = faults.ConvertAll(fault => fault with { Version = fault.Version?.Beside(stack!.Content) });
        var converge = map.Read("converge", Units.Duration, Units.ADuration, DefaultConverge);
        var lines = stack is null ? map.Maps("workloads") : map.AnyMaps("workloads");
        IReadOnlyList<WorkloadSpec> workloads = [.. lines.Where(line => stack is null || !StoreReader.IsForStore(line)).Select(Workload)];
        var scenario = new Scenario
        {
            Name = name,
            Story = story ?? StoryOf(stack!.File, faults),
            Cluster = cluster,
            Duration = duration,
            Converge = converge,
            Stack = stack,
            Workloads = workloads,
            Faults = faults,
        };
        if (stack is not null)
        {
            var atOnce = hasCycles
                ? faults.CountBy(fault => fault.At!.Value).Max(cycle => cycle.Value)
                : map.Number("at-once", 1, MaxAtOnce, 0);
            scenario = scenario with
            {
                AtOnce = atOnce > 0 ? atOnce : null,
                HasCycles = hasCycles,
                Steady = map.Read("steady", Units.Positive, Units.APositive, Scenario.DefaultSteady),
                FailsFast = map.IsOn("fail-fast"),
            };
        }

        return map.Ended(scenario);
    }

    private static (List<FaultSpec> Faults, TimeSpan Duration) Timeline(YamlMap map, ClusterShape cluster, CallReader? stack)
    {
        var duration = stack is null
            ? map.Read("duration", Units.Duration, Units.ADuration)
            : map.Read("duration", Units.Duration, Units.ADuration, DefaultDuration);
        return ([.. map.Maps("faults").Select(new FaultReader(cluster, duration, stack).Read)], duration);
    }

    /// <summary>Cycles are a timeline whose faults are all due at once, and wait for each other.</summary>
    private static (List<FaultSpec> Faults, TimeSpan Duration) Cycles(
        YamlMap map,
        ClusterShape cluster,
        CallReader stack,
        IReadOnlyList<ProbeSpec> probes
    )
    {
        if (Array.Find(["faults", "duration", "at-once"], map.Has) is { } key)
        {
            throw map.Wrong(key, $"'{key}' belongs to a timeline: with 'cycles', each fault happens once, after the one before");
        }

        var reader = new FaultReader(cluster, TimeSpan.MaxValue, stack);
        var timeouts = probes.Where(probe => probe.Enforces(ProbeLimit.Timeout)).Select(probe => probe.Timeout + HangMargin);
        var hang = timeouts.Append(ShortestHang).Max();
        var faults = new List<FaultSpec>();
        foreach (var line in map.Maps("cycles"))
        {
            var joins = line.Says("with", "previous") && faults.Count > 0;
            var fault = reader.ReadSingle(line, joins ? faults[^1].At!.Value : TimeSpan.FromMilliseconds(faults.Count));
            if (joins && (fault.Version ?? faults[^1].Version) is not null)
            {
                throw line.Wrong("with", "an update to another version cannot happen together with another fault");
            }

            faults.Add(fault.Kind == "pause" && !line.Has("for") ? fault with { For = new Span(hang, hang) } : fault);
        }

        return (faults, faults.Max(fault => fault.For.High) + TimeSpan.FromMilliseconds(faults.Count));
    }

    /// <summary>Reads a scenario for containers in use.</summary>
    private static Scenario Running(YamlMap map, string name, string folder)
    {
        var names = map.TextsOrNull("running")!;
        var story = map.TextOrNull("story");
        var duration = map.Read("duration", Units.Duration, Units.ADuration, DefaultDuration);
        var converge = map.Read("converge", Units.Duration, Units.ADuration, DefaultConverge);
        var steady = map.Read("steady", Units.Positive, Units.APositive, Scenario.DefaultSteady);
        var calls = new CallReader(names, folder);
        var running = new RunningSpec(names, ProbeCatalog.ReadAll(map, calls));
        var reader = new FaultReader(DefaultCluster, duration, calls);
        var faults = map.Maps("faults")
            .Select(fault =>
                reader.Read(fault)
                    is {
                        IsAimed: false,
                        Failover: null,
                        Outlasts: null,
                        IfCalled: false,
                        RestartsCallers: null,
                        Backoff: null,
                        Timeouts: null
                    } spec
                && RunningSpec.Kinds.Contains(spec.Kind)
                && (spec.Kind == "pause" || spec.For.High == TimeSpan.Zero)
                && TaskTarget.Parse(spec.Target) is not null
                    ? spec
                    : throw fault.Wrong(
                        "kind",
                        $"containers in use support only {string.Join(", ", RunningSpec.Kinds)}, with the target {TaskTarget.Examples}"
                            + " and without 'which', 'if', 'restart-callers', 'backoff', 'outlast', 'timeouts' and 'failover'."
                            + " Only a pause takes 'for'"
                    )
            )
            .ToList();
        map.End();
        return new Scenario
        {
            Name = name,
            Story = story ?? StoryOf(string.Join(", ", names), faults),
            Cluster = DefaultCluster,
            Duration = duration,
            Converge = converge,
            Running = running,
            Steady = steady,
            Workloads = [],
            Faults = faults,
        };
    }

    private static ClusterShape Cluster(YamlMap map, bool hasStack)
    {
        var isDefault = hasStack && !map.Has("managers");
        var shape = new ClusterShape(
            isDefault ? map.Number("managers", 1, MaxManagers, DefaultCluster.Managers) : map.Number("managers", 1, MaxManagers),
            map.Number("workers", 0, MaxWorkers, isDefault ? DefaultCluster.Workers : 0),
            map.Read("disk", Units.Size, Units.ASize, -1) is >= 0 and var bytes ? bytes : null
        )
        {
            HasTinyThresholds = map.Says("thresholds", "tiny"),
        };
        if (hasStack && map.MapOrNull("labels") is { } labels)
        {
            shape = shape with { Labels = labels.Ended(shape.Nodes.ToDictionary(node => node, labels.Pairs)) };
        }

        return map.Ended(shape);
    }

    private static WorkloadSpec Workload(YamlMap map)
    {
        var kind = map.Read(
            "kind",
            text => Enum.GetValues<WorkloadKind>().Where(k => NameOf(k) == text).Select(k => (WorkloadKind?)k).FirstOrDefault(),
            "one of " + string.Join(", ", Enum.GetValues<WorkloadKind>().Select(NameOf))
        );
        var spec = new WorkloadSpec(
            kind,
            map.Number("clients", 1, StoreReader.MaxClients),
            kind == WorkloadKind.Set ? 0 : map.Number("objects", 1, 100),
            kind is WorkloadKind.Services or WorkloadKind.Networks ? map.Number("replicas", 1, 100) : 0,
            kind == WorkloadKind.Networks ? map.TextOrNull("subnet") : null
        );
        map.End();
        return spec;
    }

    /// <summary>A sentence for a scenario that has none.</summary>
    private static string StoryOf(string subject, IReadOnlyList<FaultSpec> faults) =>
        $"{subject} under {string.Join(", ", faults.Select(f => f.Target is null ? f.Kind : $"{f.Kind} of {f.Target}").Distinct())}.";

    private static string NameOf(WorkloadKind kind) => kind.ToString().ToLowerInvariant();
}

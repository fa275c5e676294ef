using System.Text.Json.Nodes;
using Swarm.Api.Wire;
using Swarm.Chaos.Access;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Yaml;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.OwnTests;

/// <summary>One fault of a service in a running lab, which lasts as long as its caller wants.</summary>
/// <param name="keys">The further keys of the fault, as in a scenario.</param>
internal sealed class RequestedFault(ClusterAccess cluster, string kind, string target, IReadOnlyDictionary<string, string> keys)
{
    /// <summary>EWOULDBLOCK, the error of flock(2).</summary>
    private const int Locked = 11;

    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly string[] OnlyInScenarios = ["kind", "target", "for", "which", "failover", "stack"];

    /// <summary>Applies the fault, undoes it after <paramref name="end"/>, and waits for the tasks. None of that is cancelled.</summary>
    /// <param name="began">Gets a description once the fault is in effect.</param>
    /// <returns>Why the fault had no effect, or <c>null</c>.</returns>
    /// <exception cref="RunException">The fault is invalid or did not happen, or the tasks do not run afterwards.</exception>
    public async Task<string?> HoldAsync(Action<string> began, Task end, SeededRandom dice)
    {
        var never = CancellationToken.None;
        var services = await cluster.AskAsync((client, token) => client.ServicesAsync(token), RequestLimit, never);
        var spec = Read(services);
        var fault = FaultCatalog.Of(spec);
        (fault as TaskFault)?.RequireSupport();
        var stack = Watch(services);
        await stack.LookAsync(never);
        await stack.ReadAddressesAsync(never);
        await using var watching = new BackgroundWork(stack.RunAsync, never);

        var incomplete = stack.Incomplete.Select(service => service.Key).ToList();
        await using var turn = ClaimAcrossProcesses(fault, spec);
        var context = new FaultContext(cluster, new Claims(), spec, dice, stack) { Began = began };
        var injection = await fault.InjectAsync(context, never);
        if (injection is { Skipped: false, Problem: null })
        {
            began(injection.What);
            await end;
        }

        await (injection.Undo?.Invoke(never) ?? Task.CompletedTask);
        if (injection.Skipped || injection.Problem is not null)
        {
            throw new RunException($"{kind} did not happen: {injection.Problem ?? injection.What}");
        }

        var hit = FaultReach.Hits(context, injection).Select(one => stack.IdOf(one.Service)).Except(incomplete);
        await WaitCompleteAsync(Watch(services.IntersectBy(hit, service => service.ID)));
        return injection.Unfelt?.Invoke();
    }

    /// <summary>Returns the full name of a service or task whose name may lack that of its stack.</summary>
    private static string FullName(string name, IReadOnlyList<Service> services)
    {
        string[] spellings = [name, Path.GetFileNameWithoutExtension(name)];
        var specs = services.Select(service => service.Spec!).ToList();
        if (specs.Exists(spec => spellings.Contains(spec.Name)))
        {
            return name;
        }

        List<string> found =
        [
            .. from spec in specs
            let prefix = spec.Labels?.GetValueOrDefault(StackLabels.Namespace) + "_"
            where spellings.Any(spelling => prefix + spelling == spec.Name)
            select prefix + name,
        ];
        if (found is not [var only])
        {
            var choices = string.Join(", ", found.Count > 0 ? found : specs.Select(spec => spec.Name!).DefaultIfEmpty("none"));
            throw new RunException($"'{name}' is not the name of one service: the lab has {choices}");
        }

        return only;
    }

    /// <summary>Locks a file for a fault that another command's would replace or undo. Otherwise returns <c>null</c>.</summary>
    private FileStream? ClaimAcrossProcesses(IFault fault, FaultSpec spec)
    {
        var subject = fault switch
        {
            CutFault or LossFault or DelayFault or FlapFault => "the network between the nodes",
            TaskFault { AddsUp: false, Lasts: true } => $"the {kind} of {TaskTarget.Parse(spec.Target)!.Service}",
            _ => null,
        };
        try
        {
            var folder = cluster.Lab.Host.LabData(cluster.Lab.Name);
            return subject is null
                ? null
                : File.Open(Path.Combine(folder, "." + subject), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e) when (e.HResult == Locked)
        {
            throw new RunException($"{kind} did not happen: another command holds {subject}", e);
        }
    }

    private StackWatch Watch(IEnumerable<Service> services) =>
        new(
            cluster,
            services.ToDictionary(
                service => service.ID,
                service => ServiceDescription.Of(new StackService(service.Spec!.Name!, service.Spec))
            )
        );

    private FaultSpec Read(IReadOnlyList<Service> services)
    {
        if (Array.Find(OnlyInScenarios, keys.ContainsKey) is { } key)
        {
            throw new RunException($"'{key}' is possible only in a scenario");
        }

        // The bare name of a service stands for all its containers, or for one of its nodes if the kind hits only nodes.
        var names = (TaskTarget.Parse(target) ?? TaskTarget.ParseNodes(target))?.Service ?? target;
        var usual = FaultCatalog.OnTasks.Any(fault => fault.Kind == kind) ? "service " : "node of ";
        var line = new JsonObject
        {
            ["kind"] = kind,
            ["target"] = (names == target ? usual : target.TrimEnd()[..^names.Length]) + Full(names),
        };
        foreach (var (name, value) in keys)
        {
            line[name] = name == "to" ? Full(value) : value;
        }

        try
        {
            var shape = new ClusterShape(cluster.Managers.Count, cluster.Workers.Count, cluster.Lab.Record.DiskBytes);
            var calls = new CallReader([.. services.Select(service => service.Spec!.Name!)], Environment.CurrentDirectory);
            return new FaultReader(shape, TimeSpan.MaxValue, calls).ReadSingle(
                YamlMap.Parse("fault", new StringReader(line.ToJsonString())),
                TimeSpan.Zero
            );
        }
        catch (YamlMapException e)
        {
            throw new RunException(e.Message.Split(": ", 2)[^1], e); // without the place in a file
        }

        string Full(string list) => string.Join(", ", Target.Names(list).Select(name => FullName(name, services)));
    }

    private async Task WaitCompleteAsync(StackWatch stack)
    {
        var start = cluster.Time.GetTimestamp();
        while (await stack.MissingAsync([], CancellationToken.None) is [var problem, ..])
        {
            if (cluster.Time.GetElapsedTime(start) > StartLimit)
            {
                throw new RunException($"{kind} has ended, but after {StartLimit.TotalSeconds} s {problem}");
            }

            await Task.Delay(PollInterval, cluster.Time);
        }
    }
}

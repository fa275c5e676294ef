using System.Text.Json.Nodes;
using Swarm.Api.Wire;
using Swarm.Chaos.Access;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Yaml;
using Swarm.Compose.Conversion;

namespace Swarm.Chaos.OwnTests;

/// <summary>A fault in the words of `swarm chaos fault`.</summary>
/// <param name="Keys">The further keys of the fault, as in a scenario.</param>
/// <param name="Length">The time after which it ends by itself, or <c>null</c>.</param>
public sealed record FaultRequest(string Kind, string Target, IReadOnlyDictionary<string, string> Keys, TimeSpan? Length)
{
    private const string For = "for";
    private static readonly string[] OnlyInScenarios =
    [
        "kind",
        "target",
        "which",
        "failover",
        "outlast",
        "timeouts",
        "stack",
        "if",
        "restart-callers",
        "backoff",
    ];

    /// <exception cref="RunException">A word is no new KEY=VALUE, or the duration is invalid.</exception>
    public static FaultRequest Parse(string kind, string target, IEnumerable<string> words)
    {
        var keys = new Dictionary<string, string>();
        if (words.FirstOrDefault(word => word.Split('=', 2) is not [var key, var value] || !keys.TryAdd(key, value)) is { } wrong)
        {
            throw new RunException($"'{wrong}' must be a new KEY=VALUE");
        }

        var length = keys.TryGetValue(For, out var text) ? Units.Duration(text) : null;
        if (text is not null && length is null)
        {
            throw new RunException($"'{For}' must be {Units.ADuration}, not '{text}'");
        }

        return new FaultRequest(kind, target, keys, length);
    }

    /// <exception cref="RunException">It is invalid.</exception>
    public FaultSpec Read(ClusterAccess cluster, IReadOnlyList<Service> services)
    {
        if (Array.Find(OnlyInScenarios, Keys.ContainsKey) is { } key)
        {
            throw new RunException($"'{key}' is possible only in a scenario");
        }

        // The bare name of a service stands for all its containers, or for one of its nodes if the kind hits only nodes.
        var names = (TaskTarget.Parse(Target) ?? TaskTarget.ParseNodes(Target))?.Service ?? Target;
        var usual = FaultCatalog.OnTasks.Any(fault => fault.Kind == Kind) ? "service " : "node of ";
        var line = new JsonObject
        {
            ["kind"] = Kind,
            ["target"] = (names == Target ? usual : Target.TrimEnd()[..^names.Length]) + Full(names),
        };
        foreach (var (name, value) in Keys.Where(pair => pair.Key != For))
        {
            line[name] = name == "to" ? Full(value) : value;
        }

        if (FaultCatalog.Find(Kind, (string?)line["target"]) is TaskEndFault && Length != TimeSpan.Zero)
        {
            line[For] = "1s"; // any time keeps the tasks down, until the caller ends the fault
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

        string Full(string list) => string.Join(", ", Faults.Target.Names(list).Select(name => FullName(name, services)));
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
}

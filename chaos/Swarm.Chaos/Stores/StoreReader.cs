using Swarm.Chaos.Probes;
using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Stores;

/// <summary>Reads a line of <c>workloads</c> that uses a store of the application.</summary>
internal sealed class StoreReader(CallReader calls)
{
    public const int MaxClients = 64;
    private const int DefaultClients = 4;

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The pauses between operations. A command starts a process each time.</summary>
    private static readonly TimeSpan RequestPause = TimeSpan.FromMilliseconds(40),
        CommandPause = TimeSpan.FromMilliseconds(200);

    /// <summary>The kinds of workloads, each with the operations that a client must offer.</summary>
    private static readonly Dictionary<string, (string[] Verbs, ReadModel Read)> Kinds = new()
    {
        ["set"] = ([StoreRequest.Add, StoreRequest.List], (map, index, _) => SetModel.FromYaml(map, index)),
        ["register"] = ([StoreRequest.Read, StoreRequest.Write, StoreRequest.Swap], RegisterModel.FromYaml),
        ["transfer"] = ([StoreRequest.Transfer, StoreRequest.Balances], (map, index, _) => TransferModel.FromYaml(map, index)),
        ["lock"] = ([StoreRequest.Acquire, StoreRequest.Use, StoreRequest.Release], LockModel.FromYaml),
    };

    private readonly HashSet<string> _names = [];

    private delegate IStoreModel ReadModel(YamlMap map, int index, Dictionary<string, CallSpec> operations);

    /// <summary>A workload with only a number of clients uses the cluster's own store.</summary>
    public static bool IsForStore(YamlMap map) =>
        !map.Has("clients") || Kinds.Values.SelectMany(kind => kind.Verbs).Concat(["store", "program", "in"]).Any(map.Has);

    public StoreSpec Read(YamlMap map, int index)
    {
        var kind = map.Text("kind");
        if (!Kinds.TryGetValue(kind, out var entry))
        {
            throw map.Wrong("kind", $"a workload for a store is '{string.Join("' or '", Kinds.Keys)}', not '{kind}'");
        }

        if (index >= StoreValues.MaxWorkloads)
        {
            throw map.Wrong(null, $"a scenario can have at most {StoreValues.MaxWorkloads} workloads for stores");
        }

        var verbs = entry.Verbs;
        if (new[] { map.Has("store"), map.Has("program"), verbs.Any(map.Has) }.Count(isGiven => isGiven) != 1)
        {
            throw map.Wrong(
                null,
                $"a {kind} has exactly one of 'store' ({string.Join(", ", ReadyMadeClients.Names)}), 'program', "
                    + $"and the operations {string.Join(", ", verbs)}"
            );
        }

        if (map.Has("store") && kind is not ("set" or "register"))
        {
            throw map.Wrong("store", $"the ready-made clients have no {kind}: name a 'program', or {string.Join(", ", verbs)}");
        }

        var members = calls.Services(map, "in");
        var program = Program(map, members);
        var operations = verbs
            .Where(verb => program is null && (verb is not (StoreRequest.Swap or StoreRequest.Use) || map.Has(verb)))
            .ToDictionary(verb => verb, verb => Call(map, verb));
        var name = members.Count == 0 ? kind : $"{kind} in {string.Join(", ", members)}";
        var hasCommands = operations.Values.Any(call => call.Command is not null);
        var spec = new StoreSpec
        {
            Name = _names.Add(name) ? name : $"{name} ({index + 1})",
            Index = index,
            IsDirect = map.Has("store"),
            Model = entry.Read(map, index, operations),
            Members = members,
            Program = program,
            Variables = program is null ? [] : map.Pairs("env"),
            Calls = operations,
            Clients = map.Number("clients", kind == "lock" ? 2 : 1, MaxClients, DefaultClients),
            Every = map.Read("every", Units.Positive, Units.APositive, hasCommands ? CommandPause : RequestPause),
            Timeout = map.Read("timeout", Units.Positive, Units.APositive, DefaultTimeout),
            LongestGap = map.ReadOrNull("longest-gap", Units.Positive, Units.APositive),
        };
        return map.Ended(spec);
    }

    private CommandSpec? Program(YamlMap map, IReadOnlyList<string> members)
    {
        if (map.TextOrNull("store") is not { } store)
        {
            return calls.Line(map, "program");
        }

        if (!ReadyMadeClients.Names.Contains(store))
        {
            throw map.Wrong(
                "store",
                $"there is no client for '{store}': use one of {string.Join(", ", ReadyMadeClients.Names)}, or name your own with 'program'"
            );
        }

        if (members.Count == 0)
        {
            throw map.Wrong("store", $"name the services that run {store}: add 'in'");
        }

        return ReadyMadeClients.Command(store, calls.Folder);
    }

    private CallSpec Call(YamlMap map, string verb)
    {
        if (!map.Has(verb))
        {
            throw map.Missing(verb);
        }

        var call = map.HasMap(verb) ? Detailed(map.Map(verb)) : new CallSpec(calls.Line(map, verb), null, HttpOptions.Get, null, null);
        var needed = StoreRequest.MarksOf(verb);
        if (!needed.All(call.Uses))
        {
            throw map.Wrong(verb, $"'{verb}' must contain {string.Join(" and ", needed)}");
        }

        return call;
    }

    private CallSpec Detailed(YamlMap map)
    {
        var (command, address) = (calls.Line(map, "command"), map.TextOrNull("http"));
        if (command is null == address is null)
        {
            throw map.Wrong(null, "an operation has exactly one of 'command' and 'http'");
        }

        var request = HttpOptions.Get;
        if (address is not null)
        {
            CallReader.Address(map, address);
            request = CallReader.Request(map);
        }

        return map.Ended(new CallSpec(command, address, request, map.TextOrNull("expect"), map.TextOrNull("refused")));
    }
}

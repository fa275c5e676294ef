using System.Globalization;
using System.Text.RegularExpressions;
using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Searching;

/// <summary>
/// Chooses the faults that a stack should survive one by one. Compose files rarely say who calls whom, so each service counts as a
/// dependency, and the run leaves out the faults of calls that it has not seen.
/// </summary>
internal sealed partial class SuggestedFaults
{
    private const int MaxParts = 3;
    private const string Writer = ", which: writer";
    private const string IfCalled = ", if: called";
    private const string LastKind = "the long outage";

    /// <summary>In seconds, as all times here. Most stores elect a leader within a few, and some wait for a lease of 30.</summary>
    private const int Election = 8,
        Failover = 45;

    /// <summary>A hang outlasts leases and timeouts of five seconds, and the long outage outlasts the retries of a minute.</summary>
    private const int Hang = 8,
        LongOutage = 65,
        Lossy = 2,
        WrongAnswers = 1,
        ProgramStart = 4,
        PowerOff = 1,
        NodeOff = 5,
        DiskFull = 3,
        Replacement = 20;

    /// <summary>A pause is extended while requests are pending, so that it exceeds the usual timeouts of five and ten seconds.</summary>
    private const string Timeouts = ", timeouts: 8s";

    /// <summary>Sentinel asks for replicas every 10 s, and gives a primary up after 30 s (the defaults in sentinel.c).</summary>
    private const int SentinelDiscovery = 12,
        SentinelPatience = 30;

    /// <summary>
    /// Those come first that find most bugs of the gallery for their time. The updates also show the kills which calls happen only at a
    /// start.
    /// </summary>
    private static readonly string[] Order =
    [
        "lost-answer",
        "http",
        "power-cut",
        "disk-full",
        "update",
        "kill",
        "refuse",
        "pause",
        "slow",
        "cut",
        "isolate",
        LastKind,
    ];

    private readonly List<(string Kind, string Text)> _lines = [];
    private readonly List<string> _leftOut = [];
    private readonly bool _isRoot;

    /// <summary>The parts that may call others.</summary>
    private readonly List<StackPart> _callers;

    /// <param name="canCutPower">Whether the run has root, which power cuts and pauses of containers need.</param>
    public SuggestedFaults(IReadOnlyList<StackPart> parts, bool canCutPower)
    {
        var sentinel = parts.FirstOrDefault(part => part.Program == KnownProgram.Sentinel);
        var hit = parts.Where(part => part != sentinel).ToList();
        _isRoot = canCutPower;
        _callers = hit.FindAll(part => part.Program?.IsStore != true);
        Steady = sentinel is null ? null : SentinelDiscovery;
        foreach (var store in parts.Where(part => part.HasData).Take(MaxParts))
        {
            AddStore(store, Election + (sentinel is not null && store.Client == "redis" ? Patience(sentinel) : 0));
        }

        _leftOut.AddRange(
            parts.Where(part => part.HasData).Skip(MaxParts).Select(store => $"the loss of a node of {store.Names} (too many stores)")
        );
        foreach (var part in hit.OrderByDescending(part => part.HasData))
        {
            if (part.MayBeUnrelated)
            {
                part.Members.ToList().ForEach(member => AddDependency(new StackPart([member])));
            }
            else if (parts.Count > 1)
            {
                AddDependency(part);
            }

            AddOutageOfReplicas(part);
            part.Members.ToList().ForEach(member => Add("update", $"service {member.Name}"));
        }

        var others = hit.Where(part => !part.HasData).OrderByDescending(part => part.Members[0].Port > 0).ToList();
        foreach (var (i, part) in others.Index())
        {
            AddStateless(part, isMain: i < MaxParts);
        }

        if (others.Find(part => !part.IsSingle) is { } replicated)
        {
            _lines.Add(("isolate", Line("kill", $"node of {replicated.Names}", NodeOff)));
        }

        if (parts.FirstOrDefault(part => part.Program?.IsStore == true) is { } slowed && _callers.Count > 0)
        {
            Add("slow", $"service {slowed.Names}", Lossy, ", delay: 200ms" + IfCalled);
        }

        // While the services refuse each other, no request gets as far as a store.
        foreach (
            var tier in parts.GroupBy(part => part.HasData || part.Program?.IsStore == true || part == sentinel).OrderBy(tier => !tier.Key)
        )
        {
            AddLongOutage(tier);
        }
    }

    public IReadOnlyList<string> Lines => [.. _lines.OrderBy(line => Array.IndexOf(Order, line.Kind)).Select(line => line.Text)];

    /// <summary>The faults that belong here but are missing, each with the reason.</summary>
    public IReadOnlyList<string> LeftOut => _leftOut;

    /// <summary>The time that the stack needs to be ready for a fault, or <c>null</c> for the default.</summary>
    public int? Steady { get; }

    private static string Aim(StackPart store) => store.IsSingle ? "" : Writer;

    private static string Line(string kind, string target, int length = 0, string more = "") =>
        $"- {{ kind: {kind}, target: \"{target}\"{more}{(length > 0 ? $", for: {length}s" : "")} }}";

    private static int Patience(StackPart sentinel)
    {
        var setting = DownAfter().Match(sentinel.Members[0].Settings);
        return setting.Success ? int.Parse(setting.Groups[1].Value, CultureInfo.InvariantCulture) / 1000 : SentinelPatience;
    }

    private void AddStore(StackPart store, int partition)
    {
        var powerCut = _isRoot ? "power-cut" : "kill";
        _lines.Add(("power-cut", Line(powerCut, $"node of {store.Names}", PowerOff, Aim(store))));
        if (!_isRoot)
        {
            _lines.Add(("power-cut", "# As root, replace that kill by a power-cut, which loses what was not synced."));
            _leftOut.Add($"a power cut of {store.Names} (it needs root)");
        }
        else if (store.IsSingle)
        {
            Add("power-cut", $"node of {store.Names}", PowerOff); // the first one may have come just after a flush
        }
        else
        {
            _lines.Add(("power-cut", "# If all members can lose power together:"));
            _lines.Add(("power-cut", "# " + Line("power-cut", $"nodes of {store.Names}", PowerOff)));
        }

        AddFullDisk(store);
        if (store.IsSingle)
        {
            AddKill(store);
            return;
        }

        Add("kill", $"task of {store.Names}", more: Writer);
        Add("isolate", $"node of {store.Primaries}", partition, $"{Writer}, failover: {Failover}s");
        if (store.Tasks > 1)
        {
            Add("isolate", $"node of {store.Names}", partition, ", which: follower");
        }

        // If they are separate services after all, the faults above reach only one of them.
        foreach (var member in store.MayBeUnrelated ? store.Members : [])
        {
            Add(powerCut, $"node of {member.Name}", PowerOff);
        }
    }

    /// <summary>Some known stores rightly refuse all writes after a full disk until they are restarted, as NATS does.</summary>
    private void AddFullDisk(StackPart store)
    {
        if (!_isRoot)
        {
            _leftOut.Add($"a full disk of {store.Names} (it needs root)");
        }
        else if (store.Program is null or { Client: "postgres" })
        {
            Add("disk-full", $"node of {store.Names}", DiskFull, Aim(store));
        }
        else
        {
            _leftOut.Add($"a full disk of {store.Names} (add it if the store is meant to recover by itself)");
        }
    }

    private void AddStateless(StackPart part, bool isMain)
    {
        if (!part.IsSingle)
        {
            if (isMain)
            {
                Add("kill", $"task of {part.Names}");
            }

            return;
        }

        AddKill(part, isMain ? "" : IfCalled);

        // A node without power closes no connection, so the callers keep theirs.
        if (Callers(part).Length > 0)
        {
            _lines.Add(("isolate", Line("kill", $"node of {part.Names}", PowerOff, IfCalled)));
        }

        // The cluster then starts a second task while the first still runs. Only an application's own program can mind that.
        if (part.Program is null)
        {
            Add("isolate", $"node of {part.Names}", PowerOff, $", failover: {Replacement}s");
        }
    }

    /// <summary>The callers start while a single replica is away, as they may after a reboot.</summary>
    private void AddKill(StackPart part, string more = "")
    {
        var restart = Restart(part);
        Add("kill", $"task of {part.Names}", restart.Length > 0 ? ProgramStart : 0, restart + more);
    }

    /// <summary>The same for several replicas. Members that are all killed may rightly lose what they have in memory.</summary>
    private void AddOutageOfReplicas(StackPart part)
    {
        if (!part.IsSingle && Restart(part) is { Length: > 0 } restart)
        {
            var (kind, link) = part.HasData ? ("cut", $", to: \"{Callers(part)}\"") : ("kill", "");
            Add(kind, $"service {part.Names}", ProgramStart, link + restart + IfCalled);
        }
    }

    private void AddDependency(StackPart part)
    {
        Add("lost-answer", $"service {part.Names}", Lossy, IfCalled);
        if (part.Program?.SpeaksHttp != false && Callers(part) is { Length: > 0 } callers)
        {
            Add("http", $"service {part.Names}", WrongAnswers, $", to: \"{callers}\", status: 503{IfCalled}");
            Add("http", $"service {part.Names}", WrongAnswers, $", to: \"{callers}\", truncate: true{IfCalled}");
        }

        // A cache that hangs still gets its invalidations, and one that is killed forgets what is stale.
        if (part is { Program.IsStore: true, HasData: false })
        {
            Add("refuse", $"service {part.Names}", Lossy, $", port: {part.Members[0].Port}{IfCalled}");
        }

        if (!_isRoot)
        {
            _lines.Add(("pause", $"# As root, also pause {part.Names}, which finds calls without a timeout."));
            _leftOut.Add($"a pause of {part.Names} (it needs root)");
        }
        else if (part.HasData)
        {
            Add("pause", $"task of {part.Names}", Hang, Aim(part) + Timeouts + IfCalled);
        }
        else if (part.Members is [{ Port: 0, Service.Replicas: > 1 and var workers }])
        {
            // Any of them may hold a lease, and another one must run to take it over.
            foreach (var slot in Enumerable.Range(1, Math.Min(workers, MaxParts)))
            {
                Add("pause", $"task of {part.Names}.{slot}", Hang);
            }
        }
        else
        {
            Add("pause", $"service {part.Names}", more: Timeouts + IfCalled);
        }
    }

    /// <summary>Many calls fail at once, to save time. No container ends, because that would repair a caller.</summary>
    private void AddLongOutage(IEnumerable<StackPart> tier)
    {
        // A known proxy never gives up.
        var callers = _callers.FindAll(caller => caller.Program is null);
        var called = tier.Where(part => callers.Exists(caller => caller != part)).ToList();
        if (called.Count > 0)
        {
            var more = $", to: \"{Names(callers)}\", outlast: \"{Names(callers)}\", backoff: {LongOutage}s{IfCalled}";
            _lines.Add((LastKind, Line("refuse", $"service {Names(called)}", LongOutage, more)));
        }
    }

    private static string Names(IEnumerable<StackPart> parts, StackPart? except = null) =>
        string.Join(", ", parts.SelectMany(part => part.Members).Except(except?.Members ?? []).Select(member => member.Name));

    /// <summary>Returns the names of the services that may call a part.</summary>
    private string Callers(StackPart part) => Names(_callers, except: part);

    /// <summary>Returns the key that restarts them, or nothing. The members of a store must not all fail at once.</summary>
    private string Restart(StackPart part) =>
        Names(_callers.Where(caller => caller.IsSingle || !caller.HasData), except: part) is { Length: > 0 } callers
            ? $", restart-callers: \"{callers}\""
            : "";

    private void Add(string kind, string target, int length = 0, string more = "") => _lines.Add((kind, Line(kind, target, length, more)));

    [GeneratedRegex(@"(?:down-after-milliseconds \S+ |DOWN_AFTER_MILLISECONDS=)([0-9]{1,8})\b")]
    private static partial Regex DownAfter();
}

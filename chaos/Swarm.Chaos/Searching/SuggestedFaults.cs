using System.Globalization;
using System.Text.RegularExpressions;

namespace Swarm.Chaos.Searching;

/// <summary>Chooses the faults that a stack should survive one by one: first those that lose data, then those that cause outages.</summary>
internal sealed partial class SuggestedFaults
{
    private const int MaxParts = 3;
    private const string Writer = ", which: writer";

    /// <summary>In seconds, as all times here. Most stores elect a leader within a few, and some wait for a lease of 30.</summary>
    private const int Election = 8,
        Failover = 45;

    /// <summary>A hang outlasts leases and timeouts of five seconds.</summary>
    private const int Hang = 8,
        Lossy = 2,
        PowerOff = 1,
        NodeOff = 5,
        Replacement = 20;

    /// <summary>Sentinel asks for replicas every 10 s, and gives a primary up after 30 s (the defaults in sentinel.c).</summary>
    private const int SentinelDiscovery = 12,
        SentinelPatience = 30;

    /// <summary>The quick faults, then those that last, and in the end those that move tasks to the same node.</summary>
    private static readonly string[] Order = ["lost-answer", "update", "kill", "refuse", "slow", "pause", "cut", "power-cut", "isolate"];

    private readonly List<string> _first = [];
    private readonly List<(string Kind, string Text)> _rest = [];
    private readonly List<string> _leftOut = [];
    private readonly IReadOnlyList<StackPart> _parts;

    /// <param name="canCutPower">Whether the run has root, which power cuts and pauses of containers need.</param>
    public SuggestedFaults(IReadOnlyList<StackPart> parts, bool canCutPower)
    {
        _parts = parts;
        var sentinel = parts.FirstOrDefault(part => part.Program == KnownProgram.Sentinel);
        Steady = sentinel is null ? null : SentinelDiscovery;
        foreach (var store in parts.Where(part => part.HasData).Take(MaxParts))
        {
            AddStore(store, Election + (sentinel is not null && store.Client == "redis" ? Patience(sentinel) : 0), canCutPower);
        }

        _leftOut.AddRange(
            parts.Where(part => part.HasData).Skip(MaxParts).Select(store => $"the loss of a node of {store.Names} (too many stores)")
        );
        foreach (var part in parts.Where(part => part != sentinel))
        {
            if (part.MayBeUnrelated)
            {
                part.Members.ToList().ForEach(member => AddDependency(new StackPart([member]), canCutPower));
            }
            else if (parts.Count > 1)
            {
                AddDependency(part, canCutPower);
            }

            AddLongOutage(part);
            part.Members.ToList().ForEach(member => Add("update", $"service {member.Name}"));
        }

        var others = parts.Where(part => !part.HasData && part != sentinel).OrderByDescending(part => part.Members[0].Port > 0).ToList();
        foreach (var (i, part) in others.Index())
        {
            AddStateless(
                part,
                isMain: i < MaxParts,
                hasCallers: parts.Count > 1 && (part.Members[0].IsNamed || part.Program?.IsStore == true)
            );
        }

        if (others.Find(part => !part.IsSingle) is { } replicated)
        {
            _rest.Add(("isolate", Line("kill", $"node of {replicated.Names}", NodeOff)));
        }

        if (others.Count > 0 && parts.FirstOrDefault(part => part.Program?.IsStore == true) is { } slowed && parts.Count > 1)
        {
            Add("slow", $"service {slowed.Names}", Lossy, ", delay: 200ms");
        }
    }

    public IReadOnlyList<string> Lines => [.. _first, .. _rest.OrderBy(line => Array.IndexOf(Order, line.Kind)).Select(line => line.Text)];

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

    private void AddStore(StackPart store, int partition, bool canCutPower)
    {
        if (!store.IsSingle)
        {
            _first.Add(Line("isolate", $"node of {store.Primaries}", partition, $"{Writer}, failover: {Failover}s"));
        }

        _first.Add(Line(canCutPower ? "power-cut" : "kill", $"node of {store.Names}", PowerOff, Aim(store)));
        if (!canCutPower)
        {
            _first.Add("# As root, replace that kill by a power-cut, which loses what was not synced.");
            _leftOut.Add($"a power cut of {store.Names} (it needs root)");
        }
        else if (store.IsSingle)
        {
            Add("power-cut", $"node of {store.Names}", PowerOff); // the first one may have come just after a flush
        }
        else
        {
            _first.AddRange("# If all members can lose power together:", "# " + Line("power-cut", $"nodes of {store.Names}", PowerOff));
        }

        Add("kill", $"task of {store.Names}", more: store.IsSingle ? Outlast(store) : Writer);

        // If they are separate services after all, the faults above reach only one of them.
        foreach (var member in store.MayBeUnrelated ? store.Members : [])
        {
            Add(canCutPower ? "power-cut" : "kill", $"node of {member.Name}", PowerOff);
        }
    }

    private void AddStateless(StackPart part, bool isMain, bool hasCallers)
    {
        var outlast = part.IsSingle ? Outlast(part) : "";
        if (isMain || outlast.Length > 0)
        {
            Add("kill", $"task of {part.Names}", more: outlast);
        }

        // A node without power closes no connection, so the callers keep theirs.
        if (part.IsSingle && hasCallers)
        {
            Add("kill", $"node of {part.Names}", PowerOff);
        }

        // The cluster then starts a second task while the first still runs.
        if (part.IsSingle)
        {
            Add("isolate", $"node of {part.Names}", PowerOff, $", failover: {Replacement}s");
        }
    }

    /// <summary>Compose files rarely say who calls whom, so each service beside another one counts as a dependency.</summary>
    private void AddDependency(StackPart part, bool canPause)
    {
        if (part.HasData)
        {
            _first.Insert(0, Line("lost-answer", $"service {part.Names}", Lossy)); // the quickest fault that can damage data
        }
        else if (part.Members[0].IsCalled)
        {
            Add("lost-answer", $"service {part.Names}", Lossy);
        }

        // A cache that hangs still gets its invalidations, and one that is killed forgets what is stale.
        if (part is { Program.IsStore: true, HasData: false })
        {
            Add("refuse", $"service {part.Names}", Lossy, $", port: {part.Members[0].Port}");
        }

        if (!canPause)
        {
            _rest.Add(("pause", $"# As root, also pause {part.Names}, which finds calls without a timeout."));
            _leftOut.Add($"a pause of {part.Names} (it needs root)");
        }
        else if (part.HasData)
        {
            Add("pause", $"task of {part.Names}", Hang, Aim(part));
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
            Add("pause", $"service {part.Names}");
        }
    }

    /// <summary>Returns the services that may call a part. Their images may have health checks, too.</summary>
    private List<PartMember> CallersOf(StackPart part) =>
        [
            .. from other in _parts
            where other != part && other.Program != KnownProgram.Sentinel && other.Program?.IsStore != true
            where part.HasData || part.Members[0].IsCalled
            from member in other.Members
            select member,
        ];

    private string Outlast(StackPart part) =>
        CallersOf(part) is [_, ..] callers ? $", outlast: \"{string.Join(", ", callers.Select(caller => caller.Name))}\"" : "";

    /// <summary>The kill of a single task is already such an outage.</summary>
    private void AddLongOutage(StackPart part)
    {
        var callers = CallersOf(part);
        var isLikely = part.Members[0].IsNamed || part.Program?.IsStore == true || callers.Exists(caller => caller.Service.HasHealthCheck);
        if (part.IsSingle || callers.Count == 0 || !isLikely)
        {
            return;
        }

        // Members that are all killed may rightly lose what they have in memory.
        if (part.HasData)
        {
            Add(
                "cut",
                $"service {part.Names}",
                Lossy,
                $", to: \"{string.Join(", ", callers.Select(caller => caller.Name))}\"{Outlast(part)}"
            );
        }
        else
        {
            Add("kill", $"service {part.Names}", more: Outlast(part));
        }
    }

    private void Add(string kind, string target, int length = 0, string more = "") => _rest.Add((kind, Line(kind, target, length, more)));

    [GeneratedRegex(@"(?:down-after-milliseconds \S+ |DOWN_AFTER_MILLISECONDS=)([0-9]{1,8})\b")]
    private static partial Regex DownAfter();
}

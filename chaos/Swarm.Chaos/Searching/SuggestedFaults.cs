using System.Globalization;
using System.Text.RegularExpressions;

namespace Swarm.Chaos.Searching;

/// <summary>Chooses the faults that a stack should survive one by one: first those that lose data, then those that cause outages.</summary>
internal sealed partial class SuggestedFaults
{
    /// <summary>The seconds after which a request counts as hanging. Calls with a timeout of five seconds end before.</summary>
    public const int Timeout = 6;

    private const int MaxParts = 3;
    private const string Writer = ", which: writer";

    /// <summary>In seconds, as all times here. Most stores elect a leader within a few, and some wait for a lease of 30.</summary>
    private const int Election = 8,
        Failover = 45,
        Hang = Timeout + 2,
        Lossy = 3,
        PowerOff = 1,
        NodeOff = 5,
        Pause = 2;

    /// <summary>Sentinel asks for replicas every 10 s, and gives a primary up after 30 s (the defaults in sentinel.c).</summary>
    private const int SentinelDiscovery = 12,
        SentinelPatience = 30;

    private readonly List<string> _lines = [];

    /// <param name="canCutPower">Whether the run has root, which power cuts and pauses of containers need.</param>
    public SuggestedFaults(IReadOnlyList<StackPart> parts, bool canCutPower)
    {
        var sentinel = parts.FirstOrDefault(part => part.Program == KnownProgram.Sentinel);
        End = sentinel is null ? Pause : SentinelDiscovery;
        foreach (var store in parts.Where(part => part.HasData).Take(MaxParts))
        {
            AddStore(store, Election + (sentinel is not null && store.Client == "redis" ? Patience(sentinel) : 0), canCutPower);
        }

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

            foreach (var member in part.Members.Where(member => member.Service.Replicas != 1))
            {
                Add("update", $"service {member.Name}");
            }
        }

        var others = parts
            .Where(part => !part.HasData && part != sentinel)
            .OrderByDescending(part => part.Members[0].Port > 0)
            .Take(MaxParts)
            .ToList();
        others.ForEach(part => Add("kill", $"task of {part.Names}"));
        if (others.Count > 0)
        {
            Add("kill", $"node of {others.MinBy(part => part.IsSingle)!.Names}", NodeOff);
        }

        if (others.Count > 0 && parts.FirstOrDefault(part => part.Program?.IsStore == true) is { } slowed && parts.Count > 1)
        {
            Add("slow", $"service {slowed.Names}", Pause, ", delay: 200ms");
        }
    }

    public IReadOnlyList<string> Lines => _lines;

    /// <summary>When the next fault would begin if none had to wait.</summary>
    public int End { get; private set; }

    /// <summary>The length of the longest fault.</summary>
    public int Longest { get; private set; }

    private static string Aim(StackPart store) => store.IsSingle ? "" : Writer;

    private static int Patience(StackPart sentinel)
    {
        var setting = DownAfter().Match(sentinel.Members[0].Settings);
        return setting.Success ? int.Parse(setting.Groups[1].Value, CultureInfo.InvariantCulture) / 1000 : SentinelPatience;
    }

    private void AddStore(StackPart store, int partition, bool canCutPower)
    {
        if (!store.IsSingle && canCutPower)
        {
            _lines.Add("# If all members can lose power together:");
            _lines.Add("# " + Line("power-cut", $"nodes of {store.Names}", PowerOff, ""));
        }

        if (!store.IsSingle)
        {
            Add("isolate", $"node of {store.Primaries}", partition, $"{Writer}, failover: {Failover}s");
            Longest = Math.Max(Longest, partition + Failover);
        }

        // One power cut may come just after a flush.
        for (var cuts = store.IsSingle && canCutPower ? 2 : 1; cuts > 0; cuts--)
        {
            Add(canCutPower ? "power-cut" : "kill", $"node of {store.Names}", PowerOff, Aim(store));
        }

        if (!canCutPower)
        {
            _lines.Add("# As root, replace that kill by a power-cut, which loses what was not synced.");
        }

        Add("kill", $"task of {store.Names}", more: Aim(store));
    }

    /// <summary>Compose files rarely say who calls whom, so each service beside another one counts as a dependency.</summary>
    private void AddDependency(StackPart part, bool canPause)
    {
        if (part.HasData || part.Members[0].IsCalled)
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
            _lines.Add($"# As root, also pause {part.Names}, which finds calls without a timeout.");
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
            Add("pause", $"service {part.Names}", Hang);
        }
    }

    private void Add(string kind, string target, int length = 0, string more = "")
    {
        _lines.Add(Line(kind, target, length, more));
        (End, Longest) = (End + length + Pause, Math.Max(Longest, length));
    }

    private string Line(string kind, string target, int length, string more) =>
        $"- {{ kind: {kind}, target: \"{target}\"{more}, at: {End}s{(length > 0 ? $", for: {length}s" : "")} }}";

    [GeneratedRegex(@"(?:down-after-milliseconds \S+ |DOWN_AFTER_MILLISECONDS=)([0-9]{1,8})\b")]
    private static partial Regex DownAfter();
}

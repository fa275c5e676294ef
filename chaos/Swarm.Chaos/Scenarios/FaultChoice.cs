using System.Globalization;

namespace Swarm.Chaos.Scenarios;

/// <summary>The part of a scenario's faults that a run applies.</summary>
public sealed record FaultChoice
{
    public static FaultChoice All { get; } = new();

    /// <summary>The numbers of the only faults that happen. Empty for all.</summary>
    public IReadOnlyList<int> Only { get; init; } = [];

    public Shard? Shard { get; init; }

    /// <summary>How long the application is watched after its last recovery, for damage that shows late.</summary>
    public TimeSpan Watch { get; init; }

    /// <summary>The flags that make this choice.</summary>
    internal IEnumerable<string> Flags
    {
        get
        {
            string[] only = Only.Count == 0 ? [] : ["--only", string.Join(',', Only)];
            string[] shard = Shard is null ? [] : ["--shard", $"{Shard}"];
            string[] watch = Watch == TimeSpan.Zero ? [] : ["--watch", $"{Math.Ceiling(Watch.TotalSeconds)}s"];
            return [.. only, .. shard, .. watch];
        }
    }
}

/// <summary>One of several runs that share the faults of a scenario.</summary>
/// <param name="Number">From 1.</param>
public sealed record Shard(int Number, int Count)
{
    /// <summary>Reads a text such as "2/4". Returns <c>null</c> if it is none.</summary>
    public static Shard? Parse(string text) =>
        text.Split('/') is [var first, var second]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && ushort.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
        && number >= 1
        && number <= count
            ? new Shard(number, count)
            : null;

    public override string ToString() => $"{Number}/{Count}";
}

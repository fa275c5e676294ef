using System.Collections.Immutable;
using MessagePack;

namespace Swarm.Model;

/// <summary>Says what the leaders' clocks showed at each time of the store (docs/architecture/store.md).</summary>
[MessagePackObject]
public sealed record ClockHistory : VersionedRecord, IStoreObject
{
    public const string OnlyId = "clock";

    [Key(0)]
    public string Id { get; init; } = OnlyId;

    [Key(1)]
    public Meta Meta { get; init; } = new();

    /// <summary>Oldest first. Before the first step, the store's time was the time of day.</summary>
    [Key(2)]
    public ImmutableArray<ClockStep> Steps { get; init; } = [];

    [IgnoreMember]
    public string? UniqueName => null;

    [IgnoreMember]
    public TableKind Table => TableKind.ClockHistory;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };

    public TimeSpan OffsetAt(DateTimeOffset storeTime)
    {
        for (var i = Steps.Length - 1; i >= 0; i--)
        {
            if (storeTime > Steps[i].After)
            {
                return Steps[i].Offset;
            }
        }

        return TimeSpan.Zero;
    }

    /// <summary>Adds a step. At the limit, the smallest of the others makes room, which changes the displayed times least.</summary>
    public ClockHistory With(ClockStep step)
    {
        var kept = Steps;
        if (kept.Length >= Thresholds.Current.ClockSteps)
        {
            kept = kept.Remove(kept.MinBy(old => (old.Offset - OffsetAt(old.After)).Duration())!);
        }

        return this with
        {
            Steps = kept.Add(step),
        };
    }
}

[MessagePackObject]
public sealed record ClockStep : VersionedRecord
{
    /// <summary>The time of the last entry before the step.</summary>
    [Key(0)]
    public DateTimeOffset After { get; init; }

    /// <summary>How far the time of day is ahead of the store's time from then on.</summary>
    [Key(1)]
    public TimeSpan Offset { get; init; }
}

using Swarm.Model;

namespace Swarm.Store;

/// <summary>The store's time, and its conversion to the time of day (docs/architecture/store.md).</summary>
public sealed partial record StoreView
{
    /// <summary>A smaller change of the leader's clock is not recorded, so displayed times can be off by this much.</summary>
    private static readonly TimeSpan MinClockStep = TimeSpan.FromMilliseconds(100);

    /// <summary>The latest time of any entry in this view.</summary>
    internal DateTimeOffset Time { get; init; }

    /// <summary>The clock of the view's store. It comes with the view, because programs implement <see cref="IObjectStore"/>.</summary>
    internal StoreClock Clock { get; init; } = new(TimeProvider.System);

    /// <summary>The store's present time, for all that is compared with the times of records.</summary>
    public DateTimeOffset Now => Clock.Now is var now && now > Time ? now : Time;

    private ClockHistory? ClockHistory => ClockHistories.Find(ClockHistory.OnlyId);

    /// <summary>Converts a time of the store for display. No leader has recorded a later one yet, so this machine's clock tells.</summary>
    public DateTimeOffset TimeOfDay(DateTimeOffset storeTime) => storeTime + (storeTime > Time ? Clock.Offset : OffsetAt(storeTime));

    /// <inheritdoc cref="TimeOfDay(DateTimeOffset)"/>
    public DateTimeOffset? TimeOfDay(DateTimeOffset? storeTime) => storeTime is { } known ? TimeOfDay(known) : null;

    /// <summary>Returns the time that is displayed as this one.</summary>
    public DateTimeOffset StoreTimeOf(DateTimeOffset timeOfDay) =>
        timeOfDay - (ClockHistory?.Steps.LastOrDefault(step => timeOfDay - step.After > step.Offset)?.Offset ?? TimeSpan.Zero);

    /// <summary>Returns the time of the leader's next entry, and what that must record first if the leader's clock has jumped.</summary>
    internal (DateTimeOffset Time, StoreTransaction? Step) NextEntry()
    {
        var next = new[] { Now, Time.AddMicroseconds(1) }.Max();
        var step = new ClockStep { After = Time, Offset = Clock.Offset };
        var hasJumped = (step.Offset - OffsetAt(next)).Duration() >= MinClockStep;
        return (next, hasJumped ? WriteClockHistory(history => history.With(step)) : null);
    }

    /// <summary>Even without a change, this keeps the time for a snapshot, which has only the times of records.</summary>
    internal StoreTransaction WriteClockHistory(Func<ClockHistory, ClockHistory> change) =>
        ClockHistory is { } past ? new StoreTransaction().Update(change(past)) : new StoreTransaction().Create(change(new()));

    private TimeSpan OffsetAt(DateTimeOffset storeTime) => ClockHistory?.OffsetAt(storeTime) ?? TimeSpan.Zero;
}

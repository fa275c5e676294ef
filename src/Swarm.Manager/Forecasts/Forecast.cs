namespace Swarm.Manager.Forecasts;

/// <summary>What a change would do to the tasks and their data, once the cluster has come to rest.</summary>
public sealed record Forecast(IReadOnlyList<SlotChange> Slots, IReadOnlyList<DataChange> Data, IReadOnlyList<Outage> Outages)
{
    /// <summary>Sentences on what the forecast cannot say, as when the cluster is changing already.</summary>
    public IReadOnlyList<string> Caveats { get; init; } = [];

    /// <summary>False if the change has too many steps, so that the lists have only the first ones.</summary>
    public bool IsFinished { get; init; } = true;

    /// <summary>The services to which other things may happen than the lists say. For all others, the lists are complete.</summary>
    public IReadOnlyList<string> UncertainServices { get; init; } = [];
}

public enum SlotAction
{
    /// <summary>The slot has no task on a node, and gets one.</summary>
    Start,

    /// <summary>The slot gets a new task on the same node.</summary>
    Replace,

    /// <summary>The slot gets a new task on another node.</summary>
    Move,

    /// <summary>The slot's task stops, and it gets no other.</summary>
    Stop,

    /// <summary>The slot's next task gets no node.</summary>
    Wait,
}

/// <param name="Slot">0 for a task of a global service.</param>
/// <param name="FromNodeId">The node of the slot's present task, or empty.</param>
/// <param name="ToNodeId">The node of its next task, or empty.</param>
public sealed record SlotChange(string Service, ulong Slot, SlotAction Action, string FromNodeId, string ToNodeId)
{
    /// <summary>Why the next task waits.</summary>
    public string Reason { get; init; } = "";

    /// <summary>Whether the present task keeps running while the next one waits.</summary>
    public bool KeepsRunning { get; init; }

    /// <summary>False if the result depends on timing, such as which of several containers starts or stops first.</summary>
    public bool IsCertain { get; init; } = true;
}

public enum DataFate
{
    /// <summary>The cluster copies the data to the task's new node.</summary>
    Moves,

    /// <summary>The data stays on a node that the task leaves, and the next task starts without it.</summary>
    StaysBehind,
}

/// <param name="Name">Words for a sentence, such as "volume db", "an anonymous volume at /data" or "/srv/uploads".</param>
/// <param name="ToNodeId">Empty if the data stays behind.</param>
public sealed record DataChange(string Service, string Name, DataFate Fate, string FromNodeId, string ToNodeId)
{
    /// <inheritdoc cref="SlotChange.IsCertain"/>
    public bool IsCertain { get; init; } = true;
}

/// <summary>A service that has a running task now and is meant to have one afterwards, but has none for some time.</summary>
/// <param name="Lasts">Whether it still has none when the cluster has come to rest.</param>
public sealed record Outage(string Service, bool Lasts)
{
    /// <summary>False if the order in which containers start and stop may spare the service.</summary>
    public bool IsCertain { get; init; } = true;
}

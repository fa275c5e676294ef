using System.Collections.Immutable;
using MessagePack;

namespace Swarm.Model;

/// <summary>The receivers of alerts, and what they are told (docs/reference/alerts.md). It exists while there is a receiver.</summary>
[MessagePackObject]
public sealed record Alerting : VersionedRecord, IStoreObject
{
    [Key(0)]
    public string Id { get; init; } = "alerting";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public ImmutableArray<AlertReceiver> Receivers { get; init; } = [];

    [Key(3)]
    public ImmutableArray<Alert> Alerts { get; init; } = [];

    /// <summary>The number of the latest notices.</summary>
    [Key(4)]
    public long Serial { get; init; }

    [Key(5)]
    public DateTimeOffset? MutedUntil { get; init; }

    [IgnoreMember]
    public string? UniqueName => null;

    [IgnoreMember]
    public TableKind Table => TableKind.Alerting;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };
}

public enum ReceiverKind : byte
{
    Slack = 0,
    Discord = 1,
    Ntfy = 2,
    Alertmanager = 3,

    /// <summary>Gets a request every minute, and no alerts.</summary>
    Ping = 4,
}

[MessagePackObject]
public sealed record AlertReceiver : VersionedRecord
{
    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public ReceiverKind Kind { get; init; }

    /// <summary>Is a secret, and is never logged or returned by the API.</summary>
    [Key(2)]
    public string Url { get; init; } = "";

    /// <summary>The <see cref="Alerting.Serial"/> when it was added. It is not told of failures that had ended by then.</summary>
    [Key(3)]
    public long Added { get; init; }

    /// <summary>The <see cref="Alerting.Serial"/> up to which it has accepted all notices.</summary>
    [Key(4)]
    public long Delivered { get; init; }

    [Key(5)]
    public DateTimeOffset? DeliveredAt { get; init; }

    public override string ToString() => $"AlertReceiver {{ Name = {Name} }}";

    public bool Lacks(Alert alert) =>
        Kind != ReceiverKind.Ping
        && alert.Notice is { } notice
        && notice.Serial > Delivered
        && (notice.EndedAt is null || notice.Serial > Added);
}

/// <summary>A failure that is present, or was a short time ago.</summary>
[MessagePackObject]
public sealed record Alert : VersionedRecord
{
    [Key(0)]
    public string Topic { get; init; } = "";

    [Key(1)]
    public string Subject { get; init; } = "";

    /// <summary>Is empty for a failure of a service or of the cluster.</summary>
    [Key(2)]
    public string NodeId { get; init; } = "";

    /// <summary>How often the failure has occurred since <see cref="FirstSince"/>.</summary>
    [Key(3)]
    public int Occurrences { get; init; }

    [Key(4)]
    public DateTimeOffset FirstSince { get; init; }

    /// <summary>When its latest occurrence began.</summary>
    [Key(5)]
    public DateTimeOffset Since { get; init; }

    /// <summary>Is <c>null</c> while the failure is present.</summary>
    [Key(6)]
    public DateTimeOffset? GoneAt { get; init; }

    /// <summary>The latest news about it for the receivers, if there has been any.</summary>
    [Key(7)]
    public AlertNotice? Notice { get; init; }

    /// <summary>Returns whether the failure has been announced, and its end has not.</summary>
    public bool IsOpen() => Notice is { EndedAt: null };
}

[MessagePackObject]
public sealed record AlertNotice : VersionedRecord
{
    [Key(0)]
    public long Serial { get; init; }

    [Key(1)]
    public string Text { get; init; } = "";

    [Key(2)]
    public string Remedy { get; init; } = "";

    [Key(3)]
    public DateTimeOffset Since { get; init; }

    [Key(4)]
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>When the leader made the notice.</summary>
    [Key(5)]
    public DateTimeOffset At { get; init; }

    /// <summary>How bad the failure was then. Only values of the same failure can be compared.</summary>
    [Key(6)]
    public int Extent { get; init; }

    /// <summary>Alertmanager identifies an alert by it, so it never changes, and stays empty if an older manager began the alert.</summary>
    [Key(7)]
    public string Severity { get; init; } = "";
}

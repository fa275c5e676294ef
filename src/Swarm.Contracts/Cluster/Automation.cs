using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>The schedule of a service and its latest runs.</summary>
public sealed record CronInfo
{
    public string ServiceID { get; init; } = "";
    public string Name { get; init; } = "";
    public string Schedule { get; init; } = "";
    public string TimeZone { get; init; } = "";

    /// <summary>Why the schedule is not followed.</summary>
    public string? Problem { get; init; }

    /// <summary>All times have the offset of <see cref="TimeZone"/>.</summary>
    public IReadOnlyList<DateTimeOffset> Next { get; init; } = [];
    public IReadOnlyList<CronRunInfo> Runs { get; init; } = [];
}

public sealed record CronRunInfo
{
    public DateTimeOffset DueAt { get; init; }
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>queued, running, succeeded, failed, replaced, skipped or missed.</summary>
    public string State { get; init; } = "";
    public bool Manual { get; init; }
    public string? Message { get; init; }
}

/// <summary>A service that follows the tag of its image.</summary>
public sealed record AutoUpdateInfo
{
    public string ServiceID { get; init; } = "";
    public string Name { get; init; } = "";
    public string Image { get; init; } = "";
    public TagCheckResult Check { get; init; } = new();
    public bool HasWebhook { get; init; }
    public IReadOnlyList<AutoUpdateEntry> History { get; init; } = [];
}

public sealed record TagCheckResult
{
    /// <summary>current, updating, waiting, blocked or failed.</summary>
    public string Outcome { get; init; } = "";

    /// <summary>The image that the tag means.</summary>
    public string? Image { get; init; }
    public string? Reason { get; init; }
}

public sealed record AutoUpdateEntry
{
    public string From { get; init; } = "";
    public string To { get; init; } = "";
    public DateTimeOffset StartedAt { get; init; }
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>updating, completed, rolled_back or superseded.</summary>
    public string State { get; init; } = "";
    public string? Message { get; init; }
}

/// <summary>The numbers of objects in a backup.</summary>
public sealed record RestoreResult
{
    public int Services { get; init; }
    public int Networks { get; init; }
    public int Secrets { get; init; }
    public int Configs { get; init; }
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The paths and local volumes for which tasks will wait, as NAME@HOST.</summary>
    public IReadOnlyList<string>? Awaited { get; init; }
}

/// <summary>JSON types of schedules, automatic updates, backups and the audit trail.</summary>
[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(IReadOnlyList<CronInfo>))]
[JsonSerializable(typeof(IReadOnlyList<AutoUpdateInfo>))]
[JsonSerializable(typeof(RestoreResult))]
[JsonSerializable(typeof(AuditList))]
[JsonSerializable(typeof(AuditEntry))]
public sealed partial class AutomationJson : JsonSerializerContext;

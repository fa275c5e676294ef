using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>The response of GET /swarm/alerts.</summary>
/// <param name="MaxBackupAge">In nanoseconds, or 0.</param>
public sealed record AlertList(ReceiverEntry[] Receivers, OpenAlert[] Alerts, DateTimeOffset? MutedUntil, long MaxBackupAge);

/// <param name="Unsent">The number of alerts whose latest state it has not accepted.</param>
public sealed record ReceiverEntry(string Name, string Kind, DateTimeOffset? DeliveredAt, int Unsent, string? Problem);

public sealed record OpenAlert(string Topic, string Subject, string Message, string Remedy, DateTimeOffset Since);

/// <summary>A request about a receiver. The audit trail would record a field called Name, even if it is a misplaced URL.</summary>
public sealed record ReceiverRequest(string? Receiver, string? Kind = null, string? URL = null)
{
    public override string ToString() => nameof(ReceiverRequest);
}

/// <param name="Duration">In nanoseconds.</param>
public sealed record AlertDuration(long? Duration);

[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(AlertList))]
[JsonSerializable(typeof(ReceiverRequest))]
[JsonSerializable(typeof(AlertDuration))]
public sealed partial class AlertJson : JsonSerializerContext;

using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>The response of GET /swarm/recovery: what the other nodes say to a recovery from this one.</summary>
/// <param name="IsRemoved">Whether this node was removed, so that a recovery would make a separate cluster.</param>
public sealed record RecoveryReport(bool IsRemoved, RecoveryAnswer[] Answers);

/// <param name="Node">The host name, or the address if this node cannot read its state.</param>
/// <param name="Text">Continues a sentence that begins with the node.</param>
/// <param name="IsObstacle">Whether only a forced recovery should proceed.</param>
public sealed record RecoveryAnswer(string NodeID, string Node, string Text, bool IsObstacle);

[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true)]
[JsonSerializable(typeof(RecoveryReport))]
public sealed partial class RecoveryJson : JsonSerializerContext;

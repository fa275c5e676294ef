using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>A build that the managers hold for a deployment.</summary>
/// <param name="Image">Its tag with its digest.</param>
/// <param name="Warning">Why it has no second copy, or <c>null</c>.</param>
public sealed record HeldImage(string Image, string? Warning);

[JsonSerializable(typeof(HeldImage))]
public sealed partial class HeldImageJson : JsonSerializerContext;

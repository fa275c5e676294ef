using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>The body of POST /swarm/stack/paths: sources of bind mounts, and names of volumes.</summary>
internal sealed record StackPathsRequest(string[]? Paths, string[]? Volumes);

/// <param name="Recorded">The volumes of the request for which the cluster knows a node with data.</param>
/// <param name="LostSecrets">The ids of secrets whose archive no manager has.</param>
internal sealed record StackPaths(PathsOfNode[] Nodes, string[] Recorded, string[] LostSecrets);

/// <param name="WithData">Paths that are more than an empty directory, and volumes to which a task has written.</param>
/// <param name="OfDocker">Paths that belong to a Docker engine on that machine.</param>
internal sealed record PathsOfNode(string Name, bool HasAnswered, string[] Existing, string[] WithData, string[] OfDocker);

/// <summary>The body of POST /swarm/stack/check: the steps of a deployment, in their order.</summary>
/// <param name="Removed">Ids of services.</param>
/// <param name="Services">To create or update. They refer to secrets and configs by name.</param>
internal sealed record StackSteps(
    string[]? Removed,
    NetworkCreateRequest[]? Networks,
    SecretSpec[]? Secrets,
    ConfigSpec[]? Configs,
    ServiceSpec[]? Services
);

internal sealed record StackCheck(List<StackRefusal> Refusals, List<ServiceChange> Services);

internal sealed record StackRefusal(string Kind, string Name, string Message);

/// <param name="Fields">The paths of the fields that change, without their values.</param>
internal sealed record ServiceChange(string Name, string[] Fields, bool ReplacesTasks, string[] Warnings);

[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(StackPathsRequest))]
[JsonSerializable(typeof(StackPaths))]
[JsonSerializable(typeof(StackSteps))]
[JsonSerializable(typeof(StackCheck))]
internal sealed partial class StackJson : JsonSerializerContext;

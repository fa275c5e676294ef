using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>The body of POST /swarm/stack/paths: sources of bind mounts, and volumes as NAME or NAME/SUBPATH.</summary>
public sealed record StackPathsRequest(string[]? Paths, string[]? Volumes, ContentQuestion[]? Contents = null);

/// <param name="Source">A volume, an absolute path, or SERVICE:TARGET for the copies of a service's tasks.</param>
/// <param name="Names">The hashes of the names of the client's files, if the nodes are to compare theirs with them.</param>
public sealed record ContentQuestion(string Source, byte[]? Names = null);

/// <param name="Version">The id of the secret whose files the source got.</param>
/// <param name="Mark">The hash of that secret's content, if the node has it.</param>
/// <param name="Extra">The first file that the client lacks.</param>
public sealed record ContentAnswer(string Source, bool IsWritten, bool IsEmpty, string Version, string? Mark = null, string? Extra = null);

/// <summary>The body of POST /swarm/stack/records: a stack, and the volumes and paths that it is to mount.</summary>
public sealed record StackRecordsRequest(string? Name, string[]? Sources);

/// <summary>What the managers know about the data of a stack. Nodes are named by their host names.</summary>
/// <param name="Removed">The mounts and labels of its removed services, newest first.</param>
/// <param name="Data">Where the sources of the request, and those of its present and removed services, have data.</param>
/// <param name="Placed">The nodes of its tasks.</param>
/// <param name="Nodes">The nodes that take tasks. The manager that responds comes first.</param>
public sealed record StackRecords(
    ServiceSpec[] Removed,
    StoredSource[] Data,
    AnonymousVolume[] Anonymous,
    PlacedService[] Placed,
    string[] Nodes,
    bool WaitsForVolumes
)
{
    /// <summary>Whether the engine takes data as a stream. Managers always say so, for clients of 1.4. It is deleted in 1.6.</summary>
    public bool TakesData { get; init; }

    /// <summary>The paths outside their projects to which the services of other stacks write.</summary>
    public ForeignSource[]? Foreign { get; init; }

    /// <summary>The names of the anonymous volumes that its present and removed services have kept.</summary>
    public string[]? Kept { get; init; }
}

public sealed record ForeignSource(string Path, string Volume, string Service);

/// <summary>The response to DELETE /swarm/volumes/NAME.</summary>
/// <param name="IsLeftToNode">Whether nothing was removed, because the name means a volume that only this engine knows.</param>
public sealed record VolumeRemoved(bool IsLeftToNode, string[] Warnings);

/// <param name="Writers">The services that can write to it.</param>
public sealed record StoredSource(string Source, string[] Nodes, string[] Writers);

public sealed record AnonymousVolume(string Service, string Target, string Name);

public sealed record PlacedService(string Service, string Node);

/// <param name="Recorded">The volumes of the request for which the cluster knows a node with data.</param>
/// <param name="LostSecrets">The ids of secrets whose archive no manager has.</param>
public sealed record StackPaths(PathsOfNode[] Nodes, string[] Recorded, string[] LostSecrets);

/// <param name="WithData">Paths that are more than an empty directory, and volumes to which a task has written.</param>
/// <param name="OfDocker">Paths that belong to a Docker engine on that machine.</param>
public sealed record PathsOfNode(
    string Name,
    bool HasAnswered,
    string[] Existing,
    string[] WithData,
    string[] OfDocker,
    ContentAnswer[]? Contents = null
);

/// <summary>The body of POST /swarm/stack/check: the steps of a deployment, in their order.</summary>
/// <param name="Removed">Ids of services.</param>
/// <param name="Services">To create or update. They refer to secrets and configs by name.</param>
/// <param name="Filled">The volumes whose data the client is about to send.</param>
public sealed record StackSteps(
    string[]? Removed,
    NetworkCreateRequest[]? Networks,
    SecretSpec[]? Secrets,
    ConfigSpec[]? Configs,
    ServiceSpec[]? Services,
    string[]? Filled = null,
    bool IsRecorded = false
)
{
    /// <summary>Asks for <see cref="StackCheck.Unused"/>.</summary>
    public UsedVersions? Used { get; init; }

    /// <summary>Asks for <see cref="StackCheck.Forecast"/>.</summary>
    public bool WantsForecast { get; init; }

    /// <summary>Whether the deployment stops running jobs, which only the forecast needs.</summary>
    public bool StopJobs { get; init; }

    /// <summary>Whether the managers undo the deployment if it fails, which only the forecast needs.</summary>
    public bool RollbackOnFailure { get; init; }
}

/// <summary>The names of the secrets and configs that a deployment uses.</summary>
/// <param name="Removed">The ids of all services that it removes.</param>
public sealed record UsedVersions(string? Stack, string[]? Secrets, string[]? Configs, bool Prune, string[]? Removed);

/// <param name="Nodes">The id of the node that is to get the data of each filled volume.</param>
public sealed record StackCheck(List<StackRefusal> Refusals, List<ServiceChange> Services, Dictionary<string, string>? Nodes = null)
{
    /// <summary>The versions that go once the deployment has completed, such as "secret shop_key".</summary>
    public string[]? Unused { get; init; }

    /// <summary>What would happen to the tasks. Is <c>null</c> if a step is refused, and from a manager of 1.4.</summary>
    public DryRunResult? Forecast { get; init; }
}

public sealed record StackRefusal(string Kind, string Name, string Message);

/// <param name="Fields">The paths of the fields that change, without their values.</param>
/// <param name="Leaves">The data that cannot follow the tasks to their new nodes.</param>
/// <param name="Rejection">Says that its image was rolled back, so that only a deployment which allows that may bring it.</param>
public sealed record ServiceChange(
    string Name,
    string[] Fields,
    bool ReplacesTasks,
    string[] Warnings,
    LeftData[]? Leaves = null,
    bool RunsJob = false,
    string? Rejection = null
);

/// <param name="Source">A volume or a path.</param>
public sealed record LeftData(string Source, string Description);

[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(StackPathsRequest))]
[JsonSerializable(typeof(StackPaths))]
[JsonSerializable(typeof(StackRecordsRequest))]
[JsonSerializable(typeof(StackRecords))]
[JsonSerializable(typeof(StackSteps))]
[JsonSerializable(typeof(StackCheck))]
[JsonSerializable(typeof(VolumeRemoved))]
public sealed partial class StackJson : JsonSerializerContext;

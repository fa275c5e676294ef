using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>
/// The response of GET /swarm/top. <c>Cpus</c> is the average number of busy processors since the previous measurement, and memory
/// is in bytes. Figures that were not measured are absent.
/// </summary>
public sealed record ClusterOverview(
    bool HasLeader,
    IReadOnlyList<NodeOverview> Nodes,
    IReadOnlyList<ServiceOverview> Services,
    IReadOnlyList<TaskOverview> Tasks
)
{
    /// <summary>The volumes of services, with the sizes that were last measured.</summary>
    public IReadOnlyList<ClusterVolume>? Volumes { get; init; }

    /// <summary>The problems of the cluster as a whole, such as a lost volume.</summary>
    public IReadOnlyList<string>? Notes { get; init; }
}

/// <param name="Role">leader, manager or worker.</param>
/// <param name="Tasks">Number of running tasks.</param>
/// <param name="Note">Why the node is not ready or has no figures. Otherwise empty.</param>
public sealed record NodeOverview(
    string ID,
    string Hostname,
    string Role,
    string State,
    string Availability,
    int Tasks,
    double? Cpus,
    double TotalCpus,
    long? Memory,
    long TotalMemory,
    string Note
)
{
    /// <summary>The part of <see cref="TotalCpus"/> that tasks have reserved.</summary>
    public double? ReservedCpus { get; init; }

    /// <summary>The part of <see cref="TotalMemory"/> that tasks have reserved.</summary>
    public long? ReservedMemory { get; init; }
}

/// <param name="Scale">The bounds of autoscaling, such as 2-10. Otherwise empty.</param>
/// <param name="Requests">Requests per second through the HTTP proxy.</param>
/// <param name="Restarts">Sum of the restarts of its tasks.</param>
/// <param name="Note">The update in progress, why tasks wait, or the last decision of the autoscaler. Otherwise empty.</param>
public sealed record ServiceOverview(
    string ID,
    string Name,
    ulong Running,
    ulong Desired,
    string Scale,
    double? Cpus,
    long? Memory,
    double? Requests,
    long Restarts,
    string Note
)
{
    /// <summary>For a job, the tasks of its last run that have completed.</summary>
    public ulong? Completed { get; init; }

    /// <summary>For a job, the tasks that must complete.</summary>
    public ulong? Completions { get; init; }

    /// <summary>The tasks that run, or for a job those that have completed, as a share.</summary>
    [JsonIgnore]
    public string Replicas => Completions is null ? $"{Running}/{Desired}" : $"{Completed}/{Completions} completed";
}

/// <param name="Name">SERVICE.SLOT, or the name of a global service.</param>
/// <param name="Node">The hostname; empty until the task is scheduled.</param>
/// <param name="Restarts">Number of tasks directly before this one in its slot that ended by themselves.</param>
/// <param name="Note">Why the task does not run. Otherwise empty.</param>
public sealed record TaskOverview(
    string ID,
    string Name,
    string ServiceID,
    string Node,
    string State,
    double? Cpus,
    long? Memory,
    long Restarts,
    string Note
);

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ClusterOverview))]
public sealed partial class OverviewJson : JsonSerializerContext;

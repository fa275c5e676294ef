using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>The body of POST /swarm/dry-run: requests that are tried together, in the order of these fields.</summary>
public sealed record DryRunRequest
{
    public ServiceSpec[]? CreateServices { get; init; }

    public TriedServiceUpdate[]? UpdateServices { get; init; }

    public TriedRollback[]? RollBackServices { get; init; }

    public TriedNodeUpdate[]? UpdateNodes { get; init; }

    public TriedNodeRemoval[]? RemoveNodes { get; init; }
}

public sealed record TriedServiceUpdate(string? ID, ServiceSpec? Spec);

/// <param name="LastChange">Whether to pass over requests that have changed nothing.</param>
public sealed record TriedRollback(string? ID, bool LastChange);

public sealed record TriedNodeUpdate(string? ID, NodeSpec? Spec);

public sealed record TriedNodeRemoval(string? ID, bool Force);

/// <summary>What a change would do, once the cluster has come to rest.</summary>
/// <param name="Lines">The other fields as sentences, of which there is at least one.</param>
/// <param name="Warnings">Those that the requests would get, and what the dry run cannot say.</param>
public sealed record DryRunResult(DryRunTask[] Tasks, DryRunData[] Data, DryRunOutage[] Outages, DryRunLine[] Lines, string[] Warnings);

/// <param name="IsWarning">Whether it tells of a task that waits, of data that stays behind, or of an outage.</param>
public sealed record DryRunLine(string Text, bool IsWarning);

/// <param name="Slot">0 for a task of a global service.</param>
/// <param name="Action">"start", "replace", "move", "stop" or "wait".</param>
/// <param name="FromNodeID">The node of the slot's present task, or empty.</param>
/// <param name="ToNodeID">The node of its next task, or empty.</param>
/// <param name="Reason">Why the next task waits.</param>
/// <param name="KeepsRunning">Whether the present task runs while the next one waits.</param>
/// <param name="Certain">False if the result depends on which of several containers starts or stops first.</param>
public sealed record DryRunTask(
    string Service,
    ulong Slot,
    string Action,
    string FromNodeID,
    string ToNodeID,
    string Reason,
    bool KeepsRunning,
    bool Certain
);

/// <param name="Name">Words such as "volume db".</param>
/// <param name="Moves">False if the data stays on a node that its task leaves.</param>
public sealed record DryRunData(string Service, string Name, bool Moves, string FromNodeID, string ToNodeID, bool Certain);

/// <param name="Lasts">Whether the service still has no running task when the cluster has come to rest.</param>
public sealed record DryRunOutage(string Service, bool Lasts, bool Certain);

[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DryRunRequest))]
[JsonSerializable(typeof(DryRunResult))]
public sealed partial class DryRunJson : JsonSerializerContext;

using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

// The JSON types of the Engine API v1.51. They have Docker's names, because JSON errors contain them. Fields that a client
// may omit are nullable, and null is not written (Go's omitempty).

/// <summary>The version of an object in the store. An update contains the version that it is based on.</summary>
public sealed record Version
{
    public ulong Index { get; init; }
}

public sealed record Driver
{
    public string? Name { get; init; }
    public IReadOnlyDictionary<string, string?>? Options { get; init; }
}

public sealed record Platform
{
    public string? Architecture { get; init; }
    public string? OS { get; init; }
}

public sealed record ServiceCreateResponse
{
    public string ID { get; init; } = "";

    /// <summary>Written even if it is null, as in Docker.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public IReadOnlyList<string>? Warnings { get; init; }
}

public sealed record ServiceRebalanceResponse
{
    public IReadOnlyList<TaskMove> Moves { get; init; } = [];

    /// <summary>The sentences of a dry run on waits, data and outages, and on what it cannot say. A manager of 1.4 has none.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }
}

/// <summary>What a node removed when the whole cluster was pruned.</summary>
public sealed record NodePruneReport
{
    public string ID { get; init; } = "";
    public string Hostname { get; init; } = "";

    /// <summary>Freed space in bytes.</summary>
    public long SpaceReclaimed { get; init; }

    /// <summary>Why the node removed nothing, or stopped early. Empty if it succeeded.</summary>
    public string Error { get; init; } = "";
}

/// <summary>The move of a task from one node to another, both given by their ids.</summary>
public sealed record TaskMove
{
    public string TaskID { get; init; } = "";
    public ulong Slot { get; init; }
    public string From { get; init; } = "";
    public string To { get; init; } = "";

    /// <summary>Whether the replacement would get no node, so that <see cref="To"/> is only the one that was planned.</summary>
    public bool Waits { get; init; }

    /// <summary>Is set if the task makes room for another one, because it can then belong to any service.</summary>
    public string? ServiceName { get; init; }
}

public sealed record ServiceUpdateResponse
{
    /// <summary>Written even if it is null, as in Docker.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public IReadOnlyList<string>? Warnings { get; init; }
}

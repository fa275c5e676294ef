using System.Text.Json.Serialization;

namespace Swarm.Chaos.Histories;

/// <summary>The outcome of an operation, as far as its client can tell.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Outcome>))]
public enum Outcome
{
    /// <summary>Acknowledged. The operation took effect between the call and the response.</summary>
    Ok,

    /// <summary>Refused. The operation has not taken effect and never will.</summary>
    Failed,

    /// <summary>No response, or an ambiguous one. The operation may take effect at any time after the call, or never.</summary>
    Unknown,
}

[JsonConverter(typeof(JsonStringEnumConverter<OperationKind>))]
public enum OperationKind
{
    Read,
    CompareAndSet,
    Create,
    List,

    /// <summary>Creates a service that runs containers.</summary>
    Start,
    Scale,
    Remove,

    /// <summary>Adds a value to a set of the application.</summary>
    Add,

    /// <summary>Sets a register, whatever value it has.</summary>
    Write,

    /// <summary>Moves an amount from one account to another.</summary>
    Transfer,

    /// <summary>Takes a lock if it is free.</summary>
    Acquire,

    /// <summary>Works on what a lock protects.</summary>
    Use,
    Release,
}

/// <summary>
/// A single client call, from just before the request was sent until just after the response arrived. Times are
/// relative to the start of the run.
/// </summary>
public sealed record Operation
{
    /// <summary>The beginning of <see cref="Error"/> after a timeout.</summary>
    internal const string Unanswered = "no answer within";

    /// <summary>The workload for a store of the application. <c>null</c> for a call to the cluster.</summary>
    public string? Workload { get; init; }

    public required int Client { get; init; }
    public required OperationKind Kind { get; init; }

    /// <summary>The name of the register or service. Empty for a list.</summary>
    public required string Key { get; init; }

    /// <summary>The manager that received the request, or the member to which the client is bound.</summary>
    public string Node { get; init; } = "";
    public required TimeSpan Invoked { get; init; }

    /// <summary>
    /// The time at which the response arrived. If the outcome is unknown, the time at which the client gave up; the
    /// operation may still take effect later.
    /// </summary>
    public required TimeSpan Completed { get; init; }
    public required Outcome Outcome { get; init; }

    /// <summary>The value that a compare-and-set expects to replace.</summary>
    public string? Expected { get; init; }

    /// <summary>The value written or read. <c>null</c> if the object did not exist.</summary>
    public string? Value { get; init; }

    /// <summary>The version of the object that was read.</summary>
    public ulong? Version { get; init; }

    /// <summary>The ID of the created object.</summary>
    public string? Id { get; init; }

    /// <summary>The objects returned by a list, in response order.</summary>
    public IReadOnlyList<ListedObject>? Listed { get; init; }

    /// <summary>The values returned by the list of a set.</summary>
    public IReadOnlyList<string>? Values { get; init; }

    /// <summary>The accounts and the amount of a transfer, or the token with which a lock was used.</summary>
    public string? Arguments { get; init; }

    /// <summary>The beginning of a successful answer that had no value to read, or that granted a lock.</summary>
    public string? Answer { get; init; }

    /// <summary>What a checker found wrong with the operation, such as "lost" or "stale".</summary>
    public string? Anomaly { get; init; }

    /// <summary>The reason why the operation was not acknowledged.</summary>
    public string? Error { get; init; }

    [JsonIgnore]
    public TimeSpan Latency => Completed - Invoked;

    [JsonIgnore]
    public bool IsWrite => Kind is not (OperationKind.Read or OperationKind.List);

    /// <summary>Whether it tried the workload before the run, when the application may still have been starting.</summary>
    internal bool IsTrial { get; init; }

    /// <summary>Whether it failed because its member or its program did not run, so that the store never saw it.</summary>
    internal bool IsUnsent { get; init; }

    /// <summary>Whether it shows that the store takes writes. A lock can be released by a client that never got it.</summary>
    internal bool IsProgress => IsWrite && Outcome == Outcome.Ok && Kind != OperationKind.Release;

    public override string ToString()
    {
        var end = Outcome == Outcome.Unknown ? "?" : $"{Completed.TotalSeconds:0.000}";
        return $"client {Client} {Kind} {Key}{(Expected is null ? "" : $" {Expected} ->")}{(Value is null ? "" : " " + Value)}"
            + (Arguments is null ? "" : $" ({Arguments})")
            + $"{(Node.Length == 0 ? "" : " through " + Node)} {Invoked.TotalSeconds:0.000}..{end} s {Outcome}";
    }
}

public sealed record ListedObject(string Name, string Id);

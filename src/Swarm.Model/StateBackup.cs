using MessagePack;

namespace Swarm.Model;

/// <summary>The records of a cluster at one moment, including secrets. Never logged.</summary>
[MessagePackObject]
public sealed record StateBackup : VersionedRecord
{
    [Key(0)]
    public Cluster? Cluster { get; init; }

    [Key(1)]
    public ImmutableArray<Node> Nodes { get; init; } = [];

    [Key(2)]
    public ImmutableArray<Network> Networks { get; init; } = [];

    [Key(3)]
    public ImmutableArray<Secret> Secrets { get; init; } = [];

    [Key(4)]
    public ImmutableArray<Config> Configs { get; init; } = [];

    [Key(5)]
    public ImmutableArray<Service> Services { get; init; } = [];

    /// <summary>The completed tasks of jobs, on which other services may depend.</summary>
    [Key(6)]
    public ImmutableArray<SwarmTask> Completions { get; init; } = [];

    /// <summary>The volumes of services, whose tasks must wait for the data.</summary>
    [Key(7)]
    public ImmutableArray<ServiceVolume> Volumes { get; init; } = [];

    public override string ToString() => nameof(StateBackup);
}

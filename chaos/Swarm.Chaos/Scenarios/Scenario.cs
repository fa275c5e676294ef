using Swarm.Chaos.Faults;

namespace Swarm.Chaos.Scenarios;

/// <summary>A chaos scenario: a cluster, its workloads and the faults.</summary>
public sealed record Scenario
{
    internal static readonly TimeSpan DefaultSteady = TimeSpan.FromSeconds(1);

    /// <summary>The name of the file, without extension. Scenarios with a stack may have another one.</summary>
    public required string Name { get; init; }

    /// <summary>A description in one sentence.</summary>
    public required string Story { get; init; }
    public required ClusterShape Cluster { get; init; }

    /// <summary>The length of the phase with faults. The cluster then has <see cref="Converge"/> to recover.</summary>
    public required TimeSpan Duration { get; init; }
    public required TimeSpan Converge { get; init; }

    /// <summary>The application that the run tests. <c>null</c> if it only tests the cluster.</summary>
    public StackSpec? Stack { get; init; }

    /// <summary>The containers in use that the run breaks. <c>null</c> if it takes place in a lab.</summary>
    public RunningSpec? Running { get; init; }
    public required IReadOnlyList<WorkloadSpec> Workloads { get; init; }
    public required IReadOnlyList<FaultSpec> Faults { get; init; }

    /// <summary>How many faults may overlap. Any other waits until the stack has recovered. <c>null</c> if none waits.</summary>
    public int? AtOnce { get; init; }

    /// <summary>The seed of a run for which none is chosen.</summary>
    public long Seed { get; init; } = 1;

    /// <summary>Indicates that each fault happens once, as soon as the stack has recovered. Their times give only their order.</summary>
    internal bool HasCycles { get; init; }

    /// <summary>The least length of the baseline and of the period that proves a recovery.</summary>
    public TimeSpan Steady { get; init; } = DefaultSteady;

    /// <summary>Indicates that no fault follows the first violation.</summary>
    public bool FailsFast { get; init; }

    public FaultChoice Choice { get; init; } = FaultChoice.All;
}

/// <param name="DiskBytes">The size of each node's disk. <c>null</c> if the nodes share the disk of this machine.</param>
public sealed record ClusterShape(int Managers, int Workers, long? DiskBytes)
{
    /// <summary>The labels of each node. <c>null</c> if there are none.</summary>
    internal IReadOnlyDictionary<string, Dictionary<string, string>>? Labels { get; init; }

    /// <summary>Indicates a test of Swarm itself, whose daemons have tiny thresholds and may log no stack trace.</summary>
    internal bool HasTinyThresholds { get; init; }

    internal IEnumerable<string> Nodes =>
        Enumerable.Range(1, Managers).Select(n => $"m{n}").Concat(Enumerable.Range(1, Workers).Select(n => $"w{n}"));
}

public enum WorkloadKind
{
    Register,
    Set,
    Services,
    Networks,
}

/// <param name="Clients">The number of clients. Each makes one call at a time, through random managers.</param>
/// <param name="Objects">The number of registers or services. Unused by sets.</param>
/// <param name="Replicas">The maximum number of replicas of a service.</param>
/// <param name="Subnet">
/// The subnet of the services' network. Addresses are reused sooner in a small one. <c>null</c> lets the cluster
/// choose.
/// </param>
public sealed record WorkloadSpec(WorkloadKind Kind, int Clients, int Objects, int Replicas, string? Subnet = null);

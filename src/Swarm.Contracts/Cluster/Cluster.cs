namespace Swarm.Api.Wire;

public record ClusterInfo
{
    public string ID { get; init; } = "";
    public Version? Version { get; init; }
    public DateTime CreatedAt { get; init; }
    public DateTime UpdatedAt { get; init; }
    public Spec? Spec { get; init; }
    public TLSInfo? TLSInfo { get; init; }
    public bool RootRotationInProgress { get; init; }
    public IReadOnlyList<string>? DefaultAddrPool { get; init; }
    public uint SubnetSize { get; init; }
    public uint DataPathPort { get; init; }
}

/// <summary>The response of GET /swarm. It contains the join tokens, so only managers return it.</summary>
public sealed record ClusterInspect : ClusterInfo
{
    public JoinTokens? JoinTokens { get; init; }

    public override string ToString() => $"ClusterInspect {{ ID = {ID} }}";
}

public sealed record JoinTokens
{
    public string Worker { get; init; } = "";
    public string Manager { get; init; } = "";

    public override string ToString() => nameof(JoinTokens);
}

public sealed record Spec : SpecPart
{
    public string? Name { get; init; }
    public IReadOnlyDictionary<string, string?>? Labels { get; init; }
    public OrchestrationConfig? Orchestration { get; init; }
    public RaftConfig? Raft { get; init; }
    public DispatcherConfig? Dispatcher { get; init; }
    public CAConfig? CAConfig { get; init; }
    public TaskDefaults? TaskDefaults { get; init; }
    public EncryptionConfig? EncryptionConfig { get; init; }
}

public sealed record OrchestrationConfig : SpecPart
{
    public long? TaskHistoryRetentionLimit { get; init; }
}

public sealed record RaftConfig : SpecPart
{
    public ulong? SnapshotInterval { get; init; }
    public ulong? KeepOldSnapshots { get; init; }
    public ulong? LogEntriesForSlowFollowers { get; init; }
    public int? ElectionTick { get; init; }
    public int? HeartbeatTick { get; init; }
}

/// <summary>The heartbeat period is in nanoseconds.</summary>
public sealed record DispatcherConfig : SpecPart
{
    public long? HeartbeatPeriod { get; init; }
}

/// <summary>Durations are in nanoseconds.</summary>
public sealed record CAConfig : SpecPart
{
    public long? NodeCertExpiry { get; init; }
    public IReadOnlyList<ExternalCA>? ExternalCAs { get; init; }
    public string? SigningCACert { get; init; }
    public string? SigningCAKey { get; init; }
    public ulong? ForceRotate { get; init; }

    public override string ToString() => nameof(CAConfig);
}

public sealed record ExternalCA : SpecPart
{
    /// <summary>The only supported protocol is cfssl, which is also the default.</summary>
    public string? Protocol { get; init; }
    public string? URL { get; init; }
    public IReadOnlyDictionary<string, string?>? Options { get; init; }

    /// <summary>The CA's certificate in PEM format.</summary>
    public string? CACert { get; init; }
}

public sealed record TaskDefaults : SpecPart
{
    public Driver? LogDriver { get; init; }
}

public sealed record EncryptionConfig : SpecPart
{
    public bool? AutoLockManagers { get; init; }
}

public sealed record InitRequest
{
    public string? ListenAddr { get; init; }
    public string? AdvertiseAddr { get; init; }
    public string? DataPathAddr { get; init; }
    public uint? DataPathPort { get; init; }
    public bool? ForceNewCluster { get; init; }
    public Spec? Spec { get; init; }
    public bool? AutoLockManagers { get; init; }
    public string? Availability { get; init; }
    public IReadOnlyList<string>? DefaultAddrPool { get; init; }
    public uint? SubnetSize { get; init; }
}

public sealed record JoinRequest
{
    public string? ListenAddr { get; init; }
    public string? AdvertiseAddr { get; init; }
    public string? DataPathAddr { get; init; }
    public IReadOnlyList<string>? RemoteAddrs { get; init; }
    public string? JoinToken { get; init; }
    public string? Availability { get; init; }

    public override string ToString() => nameof(JoinRequest);
}

public sealed record UnlockRequest
{
    public string? UnlockKey { get; init; }

    public override string ToString() => nameof(UnlockRequest);
}

public sealed record UnlockKeyResponse
{
    public string UnlockKey { get; init; } = "";

    public override string ToString() => nameof(UnlockKeyResponse);
}

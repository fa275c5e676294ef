namespace Swarm.Api.Wire;

public sealed record Node
{
    public string ID { get; init; } = "";
    public Version? Version { get; init; }
    public DateTime CreatedAt { get; init; }
    public DateTime UpdatedAt { get; init; }
    public NodeSpec? Spec { get; init; }
    public NodeDescription? Description { get; init; }
    public NodeStatus? Status { get; init; }
    public ManagerStatus? ManagerStatus { get; init; }
}

public sealed record NodeSpec : SpecPart
{
    public string? Name { get; init; }
    public IReadOnlyDictionary<string, string?>? Labels { get; init; }
    public string? Role { get; init; }
    public string? Availability { get; init; }
}

public sealed record NodeDescription
{
    public string? Hostname { get; init; }
    public Platform? Platform { get; init; }
    public Resources? Resources { get; init; }
    public EngineDescription? Engine { get; init; }
    public TLSInfo? TLSInfo { get; init; }
}

public sealed record EngineDescription
{
    public string? EngineVersion { get; init; }
    public IReadOnlyDictionary<string, string>? Labels { get; init; }
    public IReadOnlyList<PluginDescription>? Plugins { get; init; }
}

public sealed record PluginDescription
{
    public string? Type { get; init; }
    public string? Name { get; init; }
}

public sealed record TLSInfo
{
    /// <summary>The trusted root certificate in PEM format.</summary>
    public string? TrustRoot { get; init; }

    /// <summary>The issuer's subject in DER format.</summary>
    public byte[]? CertIssuerSubject { get; init; }

    /// <summary>The issuer's public key (SubjectPublicKeyInfo) in DER format.</summary>
    public byte[]? CertIssuerPublicKey { get; init; }
}

public sealed record NodeStatus
{
    public string? State { get; init; }
    public string? Message { get; init; }
    public string? Addr { get; init; }

    /// <summary>An extension of Docker's API: the problems that the node reports.</summary>
    public IReadOnlyList<ReportedCondition>? Conditions { get; init; }

    /// <summary>An extension of Docker's API: true while a drained node hands its floating addresses and its visitors to others.</summary>
    public bool? IsLeavingFront { get; init; }

    /// <summary>An extension of Docker's API: the CPUs and memory that tasks have reserved, if asked for with reserved=true.</summary>
    public Resources? Reserved { get; init; }
}

/// <param name="Level">failure or warning.</param>
public sealed record ReportedCondition(string Topic, string Subject, string Level, string Message, string Remedy, DateTime Since);

public sealed record ManagerStatus
{
    public bool? Leader { get; init; }
    public string? Reachability { get; init; }
    public string? Addr { get; init; }
}

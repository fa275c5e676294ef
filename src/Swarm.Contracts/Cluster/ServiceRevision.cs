namespace Swarm.Api.Wire;

/// <summary>An entry of GET /services/{id}/history, an extension of Docker's API. It has no values of settings.</summary>
public sealed record ServiceRevision
{
    public int Revision { get; init; }
    public DateTime CreatedAt { get; init; }

    /// <summary>The caller as the audit trail names it, "schedule" or "automatic update". Empty if an older version made it.</summary>
    public string Author { get; init; } = "";

    /// <summary>The names of the settings that it changed, such as "image" and "env".</summary>
    public IReadOnlyList<string> Changes { get; init; } = [];

    /// <summary>"on trial", "stable" or "failed". Empty for a job.</summary>
    public string Outcome { get; init; } = "";

    public bool Current { get; init; }

    /// <summary>Whether a rollback without a number returns to it.</summary>
    public bool RollbackTarget { get; init; }
}

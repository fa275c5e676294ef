namespace Swarm.Api.Wire;

/// <summary>An entry of GET /services/{id}/history, an extension of Docker's API. Its only value is the image.</summary>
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

    /// <summary>Missing if its spec was too large to keep.</summary>
    public string? Image { get; init; }

    /// <summary>Whether a rollback has left it. Only a user's command brings it back.</summary>
    public bool Rejected { get; init; }
}

/// <summary>The response to GET /services/{id}/rollback, an extension of Docker's API: what a rollback would do now.</summary>
public sealed record ServiceRollbackPlan
{
    public int Revision { get; init; }
    public string Image { get; init; } = "";

    /// <summary>The names of all that would change, such as "env" and "labels swarm.http".</summary>
    public IReadOnlyList<string> Changes { get; init; } = [];
}

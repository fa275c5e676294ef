namespace Swarm.Api.Wire;

/// <summary>Programs compare the engine's version with Docker's releases, and refuse one that seems too old.</summary>
public static class DockerRelease
{
    /// <summary>The release whose API is served. What follows a plus sign is ignored in comparisons (Semantic Versioning, 10).</summary>
    private const string Prefix = "28.5.2+swarm.";

    public static string Of(string ownVersion) => Prefix + ownVersion.Replace('+', '.');

    /// <summary>Earlier engines report their own version alone.</summary>
    public static string? OwnVersionIn(string? reported) => reported?.Split("+swarm.")[^1];
}

namespace Swarm.Compose.Deployment;

/// <param name="Prune">Whether to remove services of the stack that are no longer in the compose files.</param>
/// <param name="ResolveImage">When to resolve the tags of images to digests.</param>
/// <param name="CredentialsOf">Returns the X-Registry-Auth value for an image, or <c>null</c> for anonymous access.</param>
/// <param name="WithRegistryAuth">Whether to pass these credentials to the nodes.</param>
public sealed record DeployOptions(bool Prune, ResolveImage ResolveImage, Func<string, string?> CredentialsOf, bool WithRegistryAuth)
{
    /// <summary>Whether to deploy although a service loses data, or data gets a second writer.</summary>
    public bool Forces { get; init; }

    /// <summary>Whether a mount whose source has changed continues with the data that its target has.</summary>
    public bool KeepsData { get; init; }

    /// <summary>The host name of the node for a project that assumes one machine, or <c>null</c> to keep or choose one.</summary>
    public string? Node { get; init; }

    /// <summary>The services to deploy, or none for all. See <see cref="ServiceSelection"/>.</summary>
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>Whether to deploy as Docker's client does, without a record. Only the name `docker` does that.</summary>
    public bool AsDocker { get; init; }
}

public enum ResolveImage
{
    Always,
    Changed,
    Never,
}

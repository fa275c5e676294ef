namespace Swarm.Manager.Features.Updates;

/// <summary>A manager's access to registries other than the cluster's.</summary>
public interface IOutsideRegistries
{
    /// <summary>Returns the digest (sha256:...) that a tag stands for.</summary>
    /// <param name="auth">Credentials in the format of X-Registry-Auth, or empty.</param>
    /// <exception cref="TagLookupException">The registry refused, does not have the tag, or cannot be reached.</exception>
    Task<string> DigestOfAsync(string tag, string auth, CancellationToken cancellation);

    /// <summary>Returns this manager's current credentials for the registry of an image, in the format of X-Registry-Auth.</summary>
    /// <exception cref="TagLookupException">The manager has none, or its credential helper failed.</exception>
    Task<string> CredentialsAsync(string image, CancellationToken cancellation);
}

/// <summary>It is unknown which image a tag means. The message is shown to users.</summary>
public sealed class TagLookupException(string message, Exception? inner = null) : Exception(message, inner);

using Swarm.Compose;
using Swarm.Compose.Deployment;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Manager.Features.Updates;

namespace Swarm.Daemon.Managers;

/// <summary>
/// Asks registries with this node's settings. The credentials, and the helper that provides them, are those of the Docker
/// configuration of the daemon's user. A service chooses only the registry.
/// </summary>
/// <param name="queries"><c>null</c> if the node has no engine, as in simulations.</param>
internal sealed class OutsideRegistries(RegistryQueries? queries) : IOutsideRegistries
{
    /// <summary>Time after which a credential helper is killed.</summary>
    private static readonly TimeSpan HelperTimeout = TimeSpan.FromSeconds(20);

    public async Task<string> DigestOfAsync(string tag, string auth, CancellationToken cancellation)
    {
        try
        {
            var registries = queries ?? throw new TagLookupException("this manager has no engine");
            return await registries.ResolveAsync(ImageReference.Parse(tag), auth, cancellation);
        }
        catch (EngineException e)
        {
            throw new TagLookupException(e.Message, e);
        }
    }

    public async Task<string> CredentialsAsync(string image, CancellationToken cancellation)
    {
        try
        {
            return await Task.Run(() => DockerCredentials.Load().For(image, HelperTimeout), cancellation).WaitAsync(cancellation)
                ?? throw new TagLookupException(
                    $"manager {Environment.MachineName} has no credentials for {ImageReference.Parse(image).Host}: "
                        + "the Docker configuration of the daemon's user has none, or its credential helper failed"
                );
        }
        catch (Exception e) when (e is ComposeException or IOException or UnauthorizedAccessException)
        {
            throw new TagLookupException($"manager {Environment.MachineName}: {e.Message}", e);
        }
    }
}

using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Translates errors of a registry into the status and text that Docker returns for a pull.</summary>
internal static class PullErrors
{
    /// <param name="auth">The client's header. Docker's client sends one also without a login.</param>
    internal static EngineException Explain(RegistryException e, ImageReference reference, string? auth) =>
        e.Fault switch
        {
            RegistryFault.Denied => EngineException.NotFound(
                $"pull access denied for {reference.FamiliarName}, repository does not exist or may require 'docker login': {e.Message}"
            ),

            // Docker Hub responds UNAUTHORIZED to anonymous requests for missing repositories.
            RegistryFault.Unauthorized
                when RegistryAuth.Parse(auth) is null && e.Message.StartsWith("unauthorized", StringComparison.Ordinal) =>
                EngineException.NotFound(
                    $"pull access denied for {reference.FamiliarName}, repository does not exist or may require 'docker "
                        + "login': denied: requested access to the resource is denied"
                ),
            RegistryFault.ManifestUnknown => EngineException.NotFound($"manifest for {reference.Familiar} not found: {e.Message}"),
            RegistryFault.NameUnknown => EngineException.NotFound($"repository {reference.FamiliarName} not found: {e.Message}"),
            RegistryFault.Unauthorized => new EngineException(
                500,
                $"Head \"{reference.Host}/v2/{reference.Path}/manifests/{reference.Tag}\": {e.Message}",
                e
            ),
            _ => new EngineException(500, e.Message, e),
        };
}

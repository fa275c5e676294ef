using Swarm.Api.Membership;
using Swarm.Images.Images;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Operations.Runs;
using Swarm.Model;

namespace Swarm.Api.Tasks;

/// <summary>Finds the image of `service run --image`. It needs a digest, because a node runs whatever it already has under a tag.</summary>
internal static class RunImages
{
    /// <param name="sentAuth">The client's credentials for the image, or empty.</param>
    /// <exception cref="Swarm.Images.EngineException">400: the name is invalid.</exception>
    /// <exception cref="ControlException">The service does not exist.</exception>
    internal static async Task<RunImage> FindAsync(
        ManagerAccess access,
        string service,
        string name,
        string sentAuth,
        CancellationToken cancellation
    )
    {
        var registry = ImageReference.Parse(name).Host;
        var origin = (await access.ReadAsync(cancellation)).Service(service).Spec;
        var isSameRegistry = ImageReference.TryParse(origin.Task.Container.Image, out _)?.Host == registry;
        var auth = sentAuth.Length == 0 && isSameRegistry ? origin.Task.Container.RegistryAuth : sentAuth;

        // The labels may ask for the manager's own credentials.
        var spec = new ServiceSpec
        {
            Annotations = origin.Annotations,
            Task = new()
            {
                Container = new() { Image = name, RegistryAuth = auth },
            },
        };
        spec = await access.PinImageAsync(spec, before: null, cancellation);
        (spec, var warning) = await access.PrepareAsync(spec, before: null, cancellation);
        var image = new RunImage(spec.Task.Container.Image, spec.Task.Placement.ImagePlatforms, spec.Task.Container.RegistryAuth, warning);
        if (warning is not null || image.Name.Contains('@', StringComparison.Ordinal))
        {
            return image;
        }

        try
        {
            return image with { Name = await access.Follower.AskRegistryAsync(name, image.RegistryAuth, cancellation) };
        }
        catch (TagLookupException e)
        {
            return image with { Warning = $"image {name} could not be looked up, so the node may run an older one: {e.Message}" };
        }
    }
}

using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Deployment;

/// <summary>Completes the specs of a stack's services with what only the cluster and the registries know.</summary>
/// <param name="built">See <see cref="StackDeployment.Built"/>.</param>
internal sealed class ServiceSpecs(
    EngineClient client,
    DeployOptions options,
    IReadOnlyDictionary<string, string> built,
    Action<string> warn
)
{
    private readonly ImageDigests _digests = new(client, warn);

    /// <summary>Each image is resolved once, so that the deployment is the one that was checked.</summary>
    private readonly Dictionary<string, TaskSpec> _resolved = [];

    /// <summary>Whether the managers decide which jobs run.</summary>
    internal bool AreRecorded => !options.AsDocker;

    /// <summary>The images that the stack has built earlier, by their tags.</summary>
    internal IReadOnlyDictionary<string, string> Kept { get; init; } = new Dictionary<string, string>();

    /// <param name="secrets">By their keys in the compose file, like <paramref name="configs"/>.</param>
    internal async Task<ServiceSpec> CompleteAsync(
        StackService service,
        Service? existing,
        Dictionary<string, DeployedFile> secrets,
        Dictionary<string, DeployedFile> configs,
        CancellationToken cancellation
    )
    {
        var spec = WithFiles(service.Spec, secrets, configs);
        if (service.IsImpliedJob && existing?.Spec?.Mode is { Replicated: not null })
        {
            warn($"{service.Name} stays a replicated service. To run it once as a job, remove it and deploy again");
            spec = spec with { Mode = new() { Replicated = new() { Replicas = spec.Mode!.ReplicatedJob!.TotalCompletions } } };
        }

        var tag = spec.TaskTemplate!.ContainerSpec!.Image!;
        spec = AreRecorded
            ? DockerDeployment.WithDigestOf(existing, spec)
            : DockerDeployment.WithJobDigest(spec, existing, built.GetValueOrDefault(tag, ""));
        spec = await WithDigestAsync(service.WithRecords(spec), existing, cancellation);
        if (built.ContainsKey(tag) || Kept.ContainsKey(tag))
        {
            spec = spec with { Labels = new Dictionary<string, string?>(spec.Labels!) { [Model.ProjectLabels.Built] = "true" } };
        }

        var task = spec.TaskTemplate!;
        return spec with { TaskTemplate = task with { ForceUpdate = task.ForceUpdate ?? existing?.Spec?.TaskTemplate?.ForceUpdate } };
    }

    private static ServiceSpec WithFiles(
        ServiceSpec spec,
        Dictionary<string, DeployedFile> secrets,
        Dictionary<string, DeployedFile> configs
    )
    {
        const string users = Model.AccessLabels.SiteUsers;
        if (spec.Labels?.GetValueOrDefault(users) is { } key && secrets.TryGetValue(key, out var secret))
        {
            spec = spec with { Labels = new Dictionary<string, string?>(spec.Labels) { [users] = secret.Name } };
        }

        var container = spec.TaskTemplate!.ContainerSpec!;
        return spec with
        {
            TaskTemplate = spec.TaskTemplate with
            {
                ContainerSpec = container with
                {
                    Secrets = container
                        .Secrets?.Select(one =>
                            one with
                            {
                                SecretID = secrets[one.SecretName!].Id,
                                SecretName = secrets[one.SecretName!].Name,
                            }
                        )
                        .ToList(),
                    Configs = container
                        .Configs?.Select(one =>
                            one with
                            {
                                ConfigID = configs[one.ConfigName!].Id,
                                ConfigName = configs[one.ConfigName!].Name,
                            }
                        )
                        .ToList(),
                },
            },
        };
    }

    /// <summary>Adds the image's current digest, or keeps the service's, as the options say.</summary>
    private async Task<ServiceSpec> WithDigestAsync(ServiceSpec spec, Service? existing, CancellationToken cancellation)
    {
        var container = spec.TaskTemplate!.ContainerSpec!;
        var image = container.Image!;
        if (built.TryGetValue(image, out var result))
        {
            return ImageDigests.With(spec, result, platforms: null);
        }

        if (Kept.TryGetValue(image, out var own))
        {
            return ImageDigests.With(spec, own, platforms: null);
        }

        var isSame = existing?.Spec?.Labels?.GetValueOrDefault(StackLabels.Image) == image;
        if (options.ResolveImage == ResolveImage.Never || (options.ResolveImage == ResolveImage.Changed && isSame))
        {
            return isSame && existing?.Spec?.TaskTemplate is { ContainerSpec.Image: { } resolved } template
                ? ImageDigests.With(spec, resolved, template.Placement?.Platforms)
                : spec;
        }

        if (!_resolved.TryGetValue(image, out var found))
        {
            var bare = new ServiceSpec { TaskTemplate = new() { ContainerSpec = container } };
            found = _resolved[image] = (await _digests.AddAsync(bare, options.CredentialsOf(image), cancellation)).TaskTemplate!;
        }

        return ImageDigests.With(spec, found.ContainerSpec!.Image!, found.Placement?.Platforms);
    }
}

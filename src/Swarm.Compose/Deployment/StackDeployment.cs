using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Deployment;

/// <summary>
/// Deploys a stack: creates networks, secrets and configs, then creates or updates services, and finally removes what is no
/// longer used. Every step checks the current state, so that the next deployment completes an interrupted one.
/// </summary>
/// <param name="say">Receives a line for each change.</param>
/// <param name="warn">Receives warnings for the user.</param>
public sealed class StackDeployment(EngineClient client, Stack stack, DeployOptions options, Action<string> say, Action<string> warn)
{
    private readonly ImageDigests _digests = new(client, warn);

    /// <summary>The ids of the images that were just built, by their tags. The managers add their digests.</summary>
    internal IReadOnlyDictionary<string, string> Built { get; init; } = new Dictionary<string, string>();

    /// <returns>The ids of the services.</returns>
    /// <exception cref="EngineClientException">The engine returned an error. Earlier changes are not reverted.</exception>
    /// <exception cref="ComposeException">An external object of the stack does not exist in the cluster.</exception>
    public async Task<IReadOnlyList<string>> DeployAsync(CancellationToken cancellation)
    {
        var own = StackFilter(stack.Name);
        var services = await client.ServicesAsync(cancellation, own);
        if (options.Prune)
        {
            await PruneAsync(services, cancellation);
        }

        await CreateNetworksAsync(cancellation);
        var secrets = await CreateSecretsAsync(cancellation);
        var configs = await CreateConfigsAsync(cancellation);
        var ids = new List<string>();
        foreach (var service in stack.Services)
        {
            ids.Add(await DeployServiceAsync(service, WithFiles(service.Spec, secrets, configs), services, cancellation));
        }

        await RemoveUnusedAsync([.. secrets.Values.Concat(configs.Values).Select(file => file.Id)], cancellation);
        return ids;
    }

    /// <summary>Returns a filter for the objects of a stack.</summary>
    public static KeyValuePair<string, string>[] StackFilter(string name) => [new("label", $"{StackLabels.Namespace}={name}")];

    private async Task PruneAsync(IReadOnlyList<Service> services, CancellationToken cancellation)
    {
        var names = stack.Services.Select(service => service.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var service in services.Where(service => !names.Contains(service.Spec!.Name!)))
        {
            say($"Removing service {service.Spec!.Name}");
            await client.RemoveServiceAsync(service.ID, cancellation);
        }
    }

    private async Task CreateNetworksAsync(CancellationToken cancellation)
    {
        var existing = (await client.NetworksAsync(cancellation)).ToLookup(network => network.Name, StringComparer.Ordinal);
        foreach (var network in stack.Networks)
        {
            if (existing.Contains(network.Name))
            {
                continue;
            }

            if (network.Request is null)
            {
                throw new ComposeException(
                    $"network \"{network.Name}\" is declared as external, but could not be found: create it before deploying the stack"
                );
            }

            say($"Creating network {network.Name}");
            await client.CreateNetworkAsync(network.Request, cancellation);
        }
    }

    private async Task<Dictionary<string, DeployedFile>> CreateSecretsAsync(CancellationToken cancellation)
    {
        var deployed = (await client.SecretsAsync(cancellation)).Select(Deployed).ToList();
        return await CreateFilesAsync("secret", stack.Secrets, deployed, (file, name) => client.CreateSecretAsync(
                new SecretSpec
                {
                    Name = name,
                    Labels = Marked(file),
                    Data = file.Content,
                    Templating = file.Templating,
                },
                cancellation
            ));

        static Dictionary<string, string?> Marked(StackFile file) => new(file.Labels) { [StackLabels.Mark] = ContentMark.Of(file.Content) };
    }

    private async Task<Dictionary<string, DeployedFile>> CreateConfigsAsync(CancellationToken cancellation)
    {
        var deployed = (await client.ConfigsAsync(cancellation)).Select(Deployed).ToList();
        return await CreateFilesAsync("config", stack.Configs, deployed, (file, name) => client.CreateConfigAsync(
                new ConfigSpec
                {
                    Name = name,
                    Labels = file.Labels,
                    Data = file.Content,
                    Templating = file.Templating,
                },
                cancellation
            ));
    }

    /// <summary>
    /// Creates missing versions. Returns the secrets or configs for the references of services, by their keys in the compose file.
    /// </summary>
    private async Task<Dictionary<string, DeployedFile>> CreateFilesAsync(
        string kind,
        IReadOnlyList<StackFile> files,
        IReadOnlyList<DeployedFile> deployed,
        Func<StackFile, string, Task<string>> create
    )
    {
        var versions = new VersionedFiles(stack.Name, deployed);
        var found = new Dictionary<string, DeployedFile>(StringComparer.Ordinal);
        foreach (var file in files)
        {
            if (file.Content is null)
            {
                found[file.Key] = deployed.FirstOrDefault(one => one.Name == file.Name)
                    ?? throw new ComposeException($"{kind} not found: {file.Name}");
            }
            else if (versions.FindSame(file) is { } same)
            {
                found[file.Key] = same;
            }
            else
            {
                var name = versions.NextName(file);
                say($"Creating {kind} {name}");
                found[file.Key] = new DeployedFile(await create(file, name), name, file.Labels, null);
            }
        }

        return found;
    }

    private static ServiceSpec WithFiles(
        ServiceSpec spec,
        Dictionary<string, DeployedFile> secrets,
        Dictionary<string, DeployedFile> configs
    )
    {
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

    private async Task<string> DeployServiceAsync(
        StackService service,
        ServiceSpec spec,
        IReadOnlyList<Service> services,
        CancellationToken cancellation
    )
    {
        var existing = services.FirstOrDefault(one => one.Spec?.Name == service.Name);
        if (service.IsImpliedJob && existing?.Spec?.Mode is { Replicated: not null })
        {
            warn($"{service.Name} stays a replicated service. To run it once as a job, remove it and deploy again");
            spec = spec with { Mode = new() { Replicated = new() { Replicas = spec.Mode!.ReplicatedJob!.TotalCompletions } } };
        }

        spec = WithJobDigest(spec, existing);
        var auth = options.CredentialsOf(spec.TaskTemplate!.ContainerSpec!.Image!);
        spec = await WithDigestAsync(spec, existing, auth, cancellation);
        var sent = options.WithRegistryAuth ? auth : null;
        if (existing is null)
        {
            say($"Creating service {service.Name}");
            var created = await client.CreateServiceAsync(spec, cancellation, sent);
            Warn(service, created.Warnings);
            return created.ID;
        }

        say($"Updating service {service.Name} (id: {existing.ID})");
        var task = spec.TaskTemplate!;
        var forced = spec with { TaskTemplate = task with { ForceUpdate = task.ForceUpdate ?? existing.Spec?.TaskTemplate?.ForceUpdate } };
        var updated = await client.UpdateServiceAsync(existing.ID, existing.Version!.Index, forced, cancellation, sent);
        Warn(service, updated.Warnings);
        return existing.ID;
    }

    /// <summary>Makes a job run again if its spec or its built image has changed, unless it runs by a schedule.</summary>
    private ServiceSpec WithJobDigest(ServiceSpec spec, Service? existing)
    {
        if (spec.Mode is not ({ ReplicatedJob: not null } or { GlobalJob: not null }) || spec.Labels!.ContainsKey(Model.CronLabel.Name))
        {
            return spec;
        }

        var built = Encoding.UTF8.GetBytes(Built.GetValueOrDefault(spec.TaskTemplate!.ContainerSpec!.Image!, ""));
        var json = JsonSerializer.SerializeToUtf8Bytes(spec, SwarmJson.Default.ServiceSpec);
        var digest = Convert.ToHexStringLower(SHA256.HashData([.. json, .. built]));
        var changed = existing is not null && existing.Spec?.Labels?.GetValueOrDefault(StackLabels.Spec) != digest;
        return spec with
        {
            Labels = new Dictionary<string, string?>(spec.Labels!) { [StackLabels.Spec] = digest },
            TaskTemplate = changed
                ? spec.TaskTemplate! with
                {
                    ForceUpdate = (existing!.Spec!.TaskTemplate?.ForceUpdate ?? 0) + 1,
                }
                : spec.TaskTemplate,
        };
    }

    /// <summary>Adds the image's current digest, or keeps the service's, as the options say.</summary>
    private async Task<ServiceSpec> WithDigestAsync(ServiceSpec spec, Service? existing, string? auth, CancellationToken cancellation)
    {
        var container = spec.TaskTemplate!.ContainerSpec!;
        var image = container.Image!;
        if (Built.ContainsKey(image))
        {
            return spec;
        }

        var isSame = existing?.Spec?.Labels?.GetValueOrDefault(StackLabels.Image) == image;
        if (options.ResolveImage == ResolveImage.Never || (options.ResolveImage == ResolveImage.Changed && isSame))
        {
            return isSame && existing?.Spec?.TaskTemplate is { ContainerSpec.Image: { } resolved } template
                ? ImageDigests.With(spec, resolved, template.Placement?.Platforms)
                : spec;
        }

        return await _digests.AddAsync(spec, auth, cancellation);
    }

    private async Task RemoveUnusedAsync(HashSet<string> current, CancellationToken cancellation)
    {
        // Versions that a rollback would need are kept, too.
        foreach (
            var container in (await client.ServicesAsync(cancellation))
                .SelectMany(service => new[] { service.Spec, service.PreviousSpec })
                .Select(spec => spec?.TaskTemplate?.ContainerSpec)
        )
        {
            current.UnionWith((container?.Secrets ?? []).Select(secret => secret.SecretID ?? ""));
            current.UnionWith((container?.Configs ?? []).Select(config => config.ConfigID ?? ""));
        }

        var secrets = (await client.SecretsAsync(cancellation, StackFilter(stack.Name))).Select(Deployed).ToList();
        foreach (var secret in Unused(secrets, stack.Secrets, current))
        {
            await RemoveAsync($"secret {secret.Name}", () => client.RemoveSecretAsync(secret.Id, cancellation));
        }

        var configs = (await client.ConfigsAsync(cancellation, StackFilter(stack.Name))).Select(Deployed).ToList();
        foreach (var config in Unused(configs, stack.Configs, current))
        {
            await RemoveAsync($"config {config.Name}", () => client.RemoveConfigAsync(config.Id, cancellation));
        }
    }

    /// <summary>
    /// Returns unused earlier versions. Entries that are no longer in the compose files are only included when pruning.
    /// </summary>
    private List<DeployedFile> Unused(IReadOnlyList<DeployedFile> deployed, IReadOnlyList<StackFile> files, IReadOnlySet<string> current) =>
        [
            .. deployed.Where(one =>
                !current.Contains(one.Id)
                && one.Labels.GetValueOrDefault(StackLabels.Key) is { } key
                && (options.Prune || files.Any(file => file.Key == key))
            ),
        ];

    private async Task RemoveAsync(string what, Func<Task> remove)
    {
        try
        {
            await remove();
            say($"Removing {what}");
        }
        catch (EngineClientException e)
        {
            warn($"could not remove {what}: {e.Message}");
        }
    }

    private void Warn(StackService service, IReadOnlyList<string>? warnings)
    {
        foreach (var warning in warnings ?? [])
        {
            warn($"{service.Name}: {warning}");
        }
    }

    private static DeployedFile Deployed(SecretInspect secret) =>
        new(secret.ID, secret.Spec?.Name ?? "", secret.Spec?.Labels ?? new Dictionary<string, string?>(), null);

    private static DeployedFile Deployed(ConfigInspect config) =>
        new(config.ID, config.Spec?.Name ?? "", config.Spec?.Labels ?? new Dictionary<string, string?>(), config.Spec?.Data ?? []);
}

using Swarm.Api.Wire;

namespace Swarm.Cli.Migration;

/// <summary>Copies services, after the networks, configs and secrets that they use. A stack is only a label of these.</summary>
/// <param name="withJobs">Whether to create jobs, which runs them.</param>
/// <param name="withAuth">Whether to send the client's credentials of registries. The source does not return its own.</param>
internal sealed class ServiceImport(ImportRun run, bool withJobs, bool withAuth)
{
    private const string Kind = "service";

    public async Task RunAsync(SecretReader? reader)
    {
        var services = (await run.Source.ServicesAsync(run.Cancellation))
            .Where(service => service.Spec!.Labels?.ContainsKey(ImportRun.Label) != true && run.Selects(StackOf(service)))
            .OrderBy(service => service.Spec!.Name, StringComparer.Ordinal)
            .ToList();
        if (run.Stacks.Except(services.Select(StackOf)).FirstOrDefault() is { } unknown)
        {
            throw new CommandException($"the source has no stack {unknown}");
        }

        var containers = services.Select(service => service.Spec!.TaskTemplate?.ContainerSpec).OfType<ContainerSpec>().ToList();
        var mounted = containers.SelectMany(one => one.Secrets ?? []).Select(one => one.SecretName);
        var ofSites = services.Select(service => service.Spec!.Labels?.GetValueOrDefault(Model.AccessLabels.SiteUsers));
        var payloads = new PayloadImport(run);
        var names = new References(
            await new NetworkImport(run).RunAsync(services.SelectMany(one => NetworksOf(one.Spec!)).Select(one => one.Target!).ToHashSet()),
            await payloads.ConfigsAsync(containers.SelectMany(one => one.Configs ?? []).Select(one => one.ConfigName!).ToHashSet()),
            await payloads.SecretsAsync(mounted.Concat(ofSites.Except([Model.AccessLabels.None])).OfType<string>().ToHashSet(), reader)
        );
        var present = (await run.Target.ServicesAsync(run.Cancellation)).Select(service => service.Spec!.Name).ToHashSet();
        foreach (var service in services)
        {
            var (name, mode) = (service.Spec!.Name!, service.Spec.Mode);
            await (
                present.Contains(name) ? run.KeepAsync(Kind, name)
                : !withJobs && (mode?.ReplicatedJob is not null || mode?.GlobalJob is not null)
                    ? run.KeepAsync(Kind, name, "skipped, because the job would run again; --jobs copies it")
                : CopyAsync(service, names)
            );
        }
    }

    /// <summary>Returns the spec with the target's references, and with the ports that the source chose.</summary>
    /// <exception cref="CommandException">Something that the service uses is missing.</exception>
    internal static ServiceSpec Translate(Service service, References names)
    {
        var spec = service.Spec!;
        var container = spec.TaskTemplate?.ContainerSpec ?? throw new CommandException("only services of containers are supported");
        var assigned = (service.Endpoint?.Ports ?? [])
            .Where(port => spec.EndpointSpec?.Ports?.Any(own => own.PublishedPort == port.PublishedPort && IsAlike(own, port)) != true)
            .ToList();
        return spec with
        {
            Networks = null,
            EndpointSpec = spec.EndpointSpec is { Ports: { } ports } endpoint
                ? endpoint with
                {
                    Ports = [.. ports.Select(Pin)],
                }
                : spec.EndpointSpec,
            TaskTemplate = spec.TaskTemplate with
            {
                Networks = [.. NetworksOf(spec).Select(one => one with { Target = Find(names.Networks, "network", one.Target) })],
                ContainerSpec = container with
                {
                    Configs = container
                        .Configs?.Select(one => one with { ConfigID = Find(names.Configs, "config", one.ConfigName) })
                        .ToList(),
                    Secrets = container
                        .Secrets?.Select(one => one with { SecretID = Find(names.Secrets, "secret", one.SecretName) })
                        .ToList(),
                },
            },
        };

        PortConfig Pin(PortConfig port)
        {
            if (port.PublishedPort > 0 || assigned.Find(one => IsAlike(one, port)) is not { } chosen)
            {
                return port;
            }

            assigned.Remove(chosen);
            return port with { PublishedPort = chosen.PublishedPort };
        }

        static bool IsAlike(PortConfig one, PortConfig other) =>
            (one.TargetPort, one.Protocol, one.PublishMode) == (other.TargetPort, other.Protocol, other.PublishMode);

        static string Find(IReadOnlyDictionary<string, string> known, string kind, string? name) =>
            known.GetValueOrDefault(name ?? "") ?? throw new CommandException($"it needs the {kind} {name}");
    }

    private async Task CopyAsync(Service service, References names)
    {
        ServiceSpec spec;
        try
        {
            spec = Translate(service, names);
        }
        catch (CommandException e)
        {
            await run.FailAsync(Kind, service.Spec!.Name!, e.Message);
            return;
        }

        var notes = NotesOf(spec.TaskTemplate!).ToList();
        await run.CopyAsync(
            Kind,
            spec.Name!,
            async () =>
            {
                var credentials = withAuth ? run.Session.Configuration.Credentials.For(spec.TaskTemplate!.ContainerSpec!.Image!) : null;
                notes.AddRange((await run.Target.CreateServiceAsync(spec, run.Cancellation, credentials)).Warnings ?? []);
            },
            notes
        );
    }

    /// <summary>Names what ties a service to the machines of the source.</summary>
    private static IEnumerable<string> NotesOf(TaskSpec task) =>
        [
            .. from mount in task.ContainerSpec!.Mounts ?? []
            where mount is { Type: "bind" or "volume", Source.Length: > 0 }
            select $"its nodes need the {(mount.Type == "bind" ? "path" : "volume")} {mount.Source}",
            .. from constraint in task.Placement?.Constraints ?? []
            where
                !constraint.Contains("node.role", StringComparison.Ordinal)
                && !constraint.Contains("node.platform", StringComparison.Ordinal)
            select $"it needs a node with {constraint}",
        ];

    /// <summary>Services of clients before API 1.25 have their networks outside the task's template.</summary>
    private static IReadOnlyList<NetworkAttachmentConfig> NetworksOf(ServiceSpec spec) =>
        spec.TaskTemplate?.Networks is { Count: > 0 } networks ? networks : spec.Networks ?? [];

    private static string? StackOf(Service service) => service.Spec!.Labels?.GetValueOrDefault(Model.StackName.Label);
}

/// <summary>What services can refer to in the target, by the reference in the source.</summary>
internal sealed record References(
    IReadOnlyDictionary<string, string> Networks,
    IReadOnlyDictionary<string, string> Configs,
    IReadOnlyDictionary<string, string> Secrets
);

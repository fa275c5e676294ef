using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Deployment;

/// <summary>What a deployment will do. Making it changes nothing.</summary>
/// <param name="Stack">The stack with the volumes and secrets that replace its bind mounts.</param>
/// <param name="Deployed">The stack's services in the cluster.</param>
/// <param name="Networks">The networks to create.</param>
/// <param name="Project">Is <c>null</c> if the rules of docker's stacks apply.</param>
internal sealed record StackPlan(
    Stack Stack,
    IReadOnlyList<Service> Deployed,
    bool Prunes,
    NetworkCreateRequest[] Networks,
    FilePlan Secrets,
    FilePlan Configs,
    ProjectPlan? Project
)
{
    /// <summary>Larger content is not sent for the check, which only needs that of templates and certificates.</summary>
    private const int MaxCheckedBytes = 64 * 1024;

    internal required List<string> Warnings { get; init; }

    /// <summary>The user's options if this is a dry run, whose check also asks what would happen to the tasks.</summary>
    internal (bool StopJobs, bool RollbackOnFailure)? DryRun { get; init; }

    /// <summary>The deployed services that are no longer in the compose files.</summary>
    internal IEnumerable<Service> Departed => Deployed.Where(one => !Stack.Services.Any(service => service.Name == one.Spec!.Name));

    internal IEnumerable<Service> Removed => Prunes ? Departed : [];

    /// <exception cref="ComposeException">A path cannot be sent, or an external object does not exist.</exception>
    internal static async Task<StackPlan> MakeAsync(EngineClient client, Stack stack, DeployOptions options, CancellationToken cancellation)
    {
        var deployed = await client.ServicesAsync(cancellation, StackDeployment.StackFilter(stack.Name));
        var secrets = (await client.SecretsAsync(cancellation)).Select(DeployedFile.Of).ToList();
        ProjectPlan? project = null;
        if (stack.Folder is not null)
        {
            project = await ProjectPlan.MakeAsync(client, stack, deployed, secrets, options, cancellation);
            stack = project.Stack;
        }

        var existing = await client.NetworksAsync(cancellation);
        var networks = stack.Networks.ExceptBy(existing.Select(network => network.Name), network => network.Name).ToList();
        var configs = (await client.ConfigsAsync(cancellation)).Select(DeployedFile.Of).ToList();
        var plan = new StackPlan(
            stack,
            deployed,
            options.Prune,
            [.. networks.Select(network => network.Request).OfType<NetworkCreateRequest>()],
            new FilePlan("secret", stack.Name, stack.Secrets, secrets, project?.LostSecrets ?? []),
            new FilePlan("config", stack.Name, stack.Configs, configs, []),
            project
        )
        {
            Warnings = [.. NetworkChanges.Warnings(stack, existing)],
        };
        var missing =
            from network in networks
            where network.Request is null
            select $"network \"{network.Name}\" is declared as external, but could not be found: "
                + $"create it with `swarm network create --driver overlay {network.Name}`";
        List<string> open = project is null ? [] : await NetworkChanges.ProblemsAsync(client, stack, existing, cancellation);
        Refuse([.. project?.Remarks.Problems ?? [], .. missing, .. open, .. plan.Secrets.Problems, .. plan.Configs.Problems]);
        return plan;
    }

    /// <summary>Lets the manager try all steps. The check is <c>null</c> if the engine cannot.</summary>
    /// <returns>Also the removed services that must go first, because others take over their data, their ports or their sites.</returns>
    /// <exception cref="ComposeException">The cluster would refuse steps. The message has a line for each.</exception>
    internal async Task<(StackCheck? Check, List<Service> InTheWay)> CheckAsync(
        EngineClient client,
        ServiceSpecs specs,
        CancellationToken cancellation
    )
    {
        List<ServiceSpec> services = [];
        foreach (var service in Stack.Services)
        {
            services.Add(await specs.CompleteAsync(service, Find(service.Name), Secrets.Versions, Configs.Versions, cancellation));
        }

        await client.RequirePortLimitsAsync(services, cancellation);
        var inTheWay = Removed.Where(service => Project?.IsSuperseded(service.Spec!.Name!) != false).ToList();
        var steps = new StackSteps(
            [.. inTheWay.Select(service => service.ID)],
            Networks,
            [.. Secrets.New.Select(file => SecretOf(file) with { Data = Sample(file) })],
            [.. Configs.New.Select(file => ConfigOf(file) with { Data = Sample(file) })],
            [.. services],
            [.. Project?.Uploads.Select(upload => upload.Volume) ?? []],
            specs.AreRecorded
        )
        {
            Used = new(Stack.Name, Secrets.Names, Configs.Names, Prunes, [.. Removed.Select(service => service.ID)]),
            WantsForecast = DryRun is not null,
            StopJobs = DryRun?.StopJobs == true,
            RollbackOnFailure = DryRun?.RollbackOnFailure == true,
        };
        var check = await client.CheckStackAsync(steps, cancellation);
        if (check is not { Refusals: [] } && inTheWay.Count < Removed.Count())
        {
            inTheWay = [.. Removed];
            check = await client.CheckStackAsync(steps with { Removed = [.. inTheWay.Select(service => service.ID)] }, cancellation);
        }

        Refuse([.. (check?.Refusals ?? []).Select(refusal => $"{PlaceOf(refusal)}: {refusal.Message}")]);
        if (
            check is null
            && services.Find(spec => spec.TaskTemplate!.ContainerSpec!.Labels?.ContainsKey(Model.ProjectLabels.Ports) == true) is { } open
        )
        {
            throw new ComposeException($"this engine would open the private ports of {open.Name} to all: remove them");
        }

        if (Project is not null)
        {
            Refuse([.. EmptiedValues.Problems(this, check?.Services ?? [])]);
        }

        Project?.Review(check?.Services ?? []);
        Refuse(Project?.Remarks.Problems ?? []);
        return (check, inTheWay);

        static byte[] Sample(StackFile file) => file.Content!.Length <= MaxCheckedBytes || file.Templating is not null ? file.Content : [0];
    }

    /// <summary>Returns the lines of a dry run.</summary>
    internal IEnumerable<string> Describe(StackCheck check)
    {
        FilePlan[] files = [Secrets, Configs];
        return
        [
            .. Stack.Builds.Select(build => $"Would build {build.Image}").Distinct(),
            .. Removed.Select(service => $"Would remove service {service.Spec!.Name}"),
            .. Networks.Select(network => $"Would create network {network.Name}"),
            .. from plan in files
            from file in plan.New
            select FilePlan.ArchiveText(file) is { } archive ? $"Would send {archive}" : $"Would create {plan.Kind} {file.Name}",
            .. check.Services.Zip(Stack.Services, Describe),
            .. (check.Unused ?? []).Select(version => $"Would remove {version}"),
        ];
    }

    internal static SecretSpec SecretOf(StackFile file) =>
        new()
        {
            Name = file.Name,
            Labels = file.Labels,
            Data = file.Content,
            Templating = file.Templating,
        };

    internal static ConfigSpec ConfigOf(StackFile file) =>
        new()
        {
            Name = file.Name,
            Labels = file.Labels,
            Data = file.Content,
            Templating = file.Templating,
        };

    private string Describe(ServiceChange change, StackService service)
    {
        var isBuilt = Stack.Builds.Any(build => build.Image == service.Spec.TaskTemplate!.ContainerSpec!.Image);
        var (unless, fields) = (isBuilt ? ", unless the build changes its image" : "", string.Join(", ", change.Fields.Select(NameOf)));
        return change switch
        {
            _ when Find(change.Name) is null => $"Would create service {change.Name}",
            { Fields: [], RunsJob: true } => $"Would run job {change.Name}",
            { Fields: [], ReplacesTasks: false } => $"Service {change.Name} is unchanged{unless}",
            { Fields: [] } => $"Would restart the tasks of service {change.Name} that its last update has not replaced",
            { ReplacesTasks: true } => $"Would update service {change.Name}, and restart its tasks: {fields}",
            _ => $"Would update service {change.Name}, and keep its tasks{unless}: {fields}",
        };

        // Sent files travel as secrets, which the compose file does not name.
        string NameOf(string field)
        {
            var keys = service.Spec.TaskTemplate!.ContainerSpec!.Secrets?.Select(secret => secret.SecretName) ?? [];
            var sent = Secrets.New.Where(file => FilePlan.ArchiveText(file) is not null).Select(file => file.Key).Intersect(keys).ToList();
            return field == "Secrets" && sent.Count > 0 ? $"Secrets (the content, modes or owners of {string.Join(", ", sent)})" : field;
        }
    }

    private Service? Find(string name) => Deployed.FirstOrDefault(one => one.Spec?.Name == name);

    private string PlaceOf(StackRefusal refusal) =>
        Stack.Services.FirstOrDefault(service => refusal.Kind == "service" && service.Name == refusal.Name)?.Place
        ?? $"{refusal.Kind} {refusal.Name}";

    internal static void Refuse(List<string> problems)
    {
        if (problems.Count > 0)
        {
            throw new ComposeException(string.Join('\n', problems.Distinct()));
        }
    }
}

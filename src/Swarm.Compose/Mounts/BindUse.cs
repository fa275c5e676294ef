using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Mounts;

/// <summary>A bind mount of a service.</summary>
/// <param name="Deployed">The containers of the service as the cluster has it now.</param>
internal sealed record BindUse(StackService Service, StackBind Bind, Mount Mount, ProjectPath Path, ContainerSpec? Deployed)
{
    internal bool Writes => Mount.ReadOnly != true;

    internal bool IsGlobal => Service.Spec.Mode is { Global: not null } or { GlobalJob: not null };

    internal bool IsSingle =>
        Service.Spec.Mode is { Replicated.Replicas: <= 1 } or { ReplicatedJob.MaxConcurrent: <= 1 }
        && Service.Spec.Labels?.GetValueOrDefault("swarm.scale") is null or "off";

    /// <summary>The value of the label by which the service calls its data shared or disposable.</summary>
    internal string? Consent => Service.Spec.Labels?.GetValueOrDefault(Model.VolumeLabel.Name);

    internal Mount? DeployedMount => Deployed?.Mounts?.FirstOrDefault(mount => mount.Target == Mount.Target);

    internal bool WasSent => SentBefore(Mount.Target!, Path) is not null;

    /// <summary>Returns the name of the secret in which the deployed service has a path at a target.</summary>
    internal string? SentBefore(string target, ProjectPath path) =>
        Deployed?.Secrets?.FirstOrDefault(secret => secret.File?.Name == target)?.SecretName is { } name
        && name.StartsWith(path.SecretName, StringComparison.Ordinal)
            ? name
            : null;

    internal static IEnumerable<BindUse> Of(Stack stack, IReadOnlyList<Service> deployed) =>
        from service in stack.Services
        from mount in service.Spec.TaskTemplate?.ContainerSpec?.Mounts ?? []
        where mount.Type == "bind" && !mount.Source!.Contains("{{", StringComparison.Ordinal)
        from bind in service.Binds.Where(bind => bind.Target == mount.Target).TakeLast(1)
        let path = new ProjectPath(stack.Name, stack.Folder!, System.IO.Path.TrimEndingDirectorySeparator(mount.Source!))
        select new BindUse(
            service,
            bind,
            mount,
            path,
            deployed.FirstOrDefault(one => one.Spec?.Name == service.Name)?.Spec?.TaskTemplate?.ContainerSpec
        );
}

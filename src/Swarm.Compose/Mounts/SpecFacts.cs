using System.Collections.Immutable;
using Swarm.Api.Wire;
using Swarm.Model.Templates;

namespace Swarm.Compose.Mounts;

/// <summary>What the rules for mounts read from the spec of a service.</summary>
public static class SpecFacts
{
    public static string? Label(this ServiceSpec spec, string name) => spec.Labels?.GetValueOrDefault(name);

    public static IReadOnlyList<Mount> Mounts(this ServiceSpec spec) => spec.TaskTemplate?.ContainerSpec?.Mounts ?? [];

    internal static IReadOnlyList<SecretReference> Secrets(this ServiceSpec spec) => spec.TaskTemplate?.ContainerSpec?.Secrets ?? [];

    internal static bool IsGlobal(this ServiceSpec spec) => spec.Mode is { Global: not null } or { GlobalJob: not null };

    /// <summary>Returns whether it runs at most one task at a time.</summary>
    internal static bool IsSingle(this ServiceSpec spec) =>
        spec.Mode is { Replicated.Replicas: <= 1 } or { ReplicatedJob.MaxConcurrent: <= 1 }
        && spec.Label(MountClass.ScaleLabel) is null or "off";

    /// <summary>Returns the value of the label by which the service or a mount calls its data shared or disposable.</summary>
    internal static string? Consent(this ServiceSpec spec, Mount? mount = null) =>
        mount?.VolumeOptions?.Labels?.GetValueOrDefault(Model.VolumeLabel.Name) ?? spec.Label(Model.VolumeLabel.Name);

    internal static bool IsDisposable(this ServiceSpec spec) => spec.Consent() == Model.VolumeLabel.Disposable;

    public static bool IsDisposable(this ServiceSpec spec, Mount mount) => spec.ClassOf(mount).IsDisposable;

    /// <summary>Classifies a mount as the managers will. A service that scales by itself counts as one with several replicas.</summary>
    public static MountClass ClassOf(this ServiceSpec spec, Mount mount) =>
        MountClass.Of(
            new Model.ServiceSpec
            {
                Annotations = new() { Name = spec.Name ?? "", Labels = Sorted(spec.Labels) },
                Mode = ModeOf(spec),
                Replicas = spec.IsSingle() ? 1 : ulong.MaxValue,
                Task = new() { Placement = new() { MaxReplicasPerNode = spec.TaskTemplate?.Placement?.MaxReplicas ?? 0 } },
            },
            new Model.Mount
            {
                Type = mount.Type == "bind" ? Model.MountType.Bind : Model.MountType.Volume,
                Source = mount.Source ?? "",
                Target = mount.Target ?? "",
                ReadOnly = mount.ReadOnly == true,
                VolumeLabels = Sorted(mount.VolumeOptions?.Labels),
                VolumeDriver = mount.VolumeOptions?.DriverConfig is { } driver
                    ? new() { Name = driver.Name ?? "", Options = Sorted(driver.Options) }
                    : null,
            }
        );

    /// <summary>Returns the name of its image in the compose file, without a tag.</summary>
    internal static string Repository(this ServiceSpec spec) =>
        Model.RemovedService.RepositoryOf(spec.TaskTemplate?.ContainerSpec?.Image ?? "");

    private static Model.ServiceMode ModeOf(ServiceSpec spec) =>
        spec.Mode switch
        {
            { Global: not null } => Model.ServiceMode.Global,
            { GlobalJob: not null } => Model.ServiceMode.GlobalJob,
            { ReplicatedJob: not null } => Model.ServiceMode.ReplicatedJob,
            _ => Model.ServiceMode.Replicated,
        };

    private static ImmutableSortedDictionary<string, string> Sorted(IReadOnlyDictionary<string, string?>? texts) =>
        (texts ?? ImmutableDictionary<string, string?>.Empty).ToImmutableSortedDictionary(
            pair => pair.Key,
            pair => pair.Value ?? "",
            StringComparer.Ordinal
        );
}

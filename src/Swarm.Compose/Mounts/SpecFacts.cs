using Swarm.Api.Wire;

namespace Swarm.Compose.Mounts;

/// <summary>What the rules for mounts read from the spec of a service.</summary>
internal static class SpecFacts
{
    internal static string? Label(this ServiceSpec spec, string name) => spec.Labels?.GetValueOrDefault(name);

    internal static IReadOnlyList<Mount> Mounts(this ServiceSpec spec) => spec.TaskTemplate?.ContainerSpec?.Mounts ?? [];

    internal static IReadOnlyList<SecretReference> Secrets(this ServiceSpec spec) => spec.TaskTemplate?.ContainerSpec?.Secrets ?? [];

    internal static bool IsGlobal(this ServiceSpec spec) => spec.Mode is { Global: not null } or { GlobalJob: not null };

    /// <summary>Returns whether it runs at most one task at a time.</summary>
    internal static bool IsSingle(this ServiceSpec spec) =>
        spec.Mode is { Replicated.Replicas: <= 1 } or { ReplicatedJob.MaxConcurrent: <= 1 } && spec.Label("swarm.scale") is null or "off";

    /// <summary>Returns the value of the label by which the service or a mount calls its data shared or disposable.</summary>
    internal static string? Consent(this ServiceSpec spec, Mount? mount = null) =>
        mount?.VolumeOptions?.Labels?.GetValueOrDefault(Model.VolumeLabel.Name) ?? spec.Label(Model.VolumeLabel.Name);

    internal static bool IsDisposable(this ServiceSpec spec, Mount? mount = null) =>
        spec.Consent() == Model.VolumeLabel.Disposable || spec.Consent(mount) == Model.VolumeLabel.Disposable;

    /// <summary>Returns the name of its image in the compose file, without a tag.</summary>
    internal static string Repository(this ServiceSpec spec)
    {
        var image = (spec.TaskTemplate?.ContainerSpec?.Image ?? "").Split('@')[0];
        return image.LastIndexOf(':') is var colon && colon > image.LastIndexOf('/') ? image[..colon] : image;
    }
}

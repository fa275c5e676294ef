using Swarm.Engine.Containers.Wire;
using Swarm.Images.Dockerfiles;

namespace Swarm.Images.Images;

/// <summary>Builds the image configuration for `docker commit`.</summary>
public static class CommitConfig
{
    /// <param name="overrides">Settings of the request, which override those of the container.</param>
    /// <param name="changes">Dockerfile instructions that change only the configuration.</param>
    /// <exception cref="EngineException">400: an instruction is not allowed.</exception>
    public static ContainerConfig Of(ContainerConfig own, ContainerConfig? overrides, IEnumerable<string> changes) =>
        ConfigEditor.Apply(overrides is null ? own : Merge(own, overrides), changes);

    private static ContainerConfig Merge(ContainerConfig own, ContainerConfig overrides) =>
        own with
        {
            User = string.IsNullOrEmpty(overrides.User) ? own.User : overrides.User,
            Cmd = overrides.Cmd is { Count: > 0 } ? overrides.Cmd : own.Cmd,
            Entrypoint = overrides.Entrypoint is { Count: > 0 } ? overrides.Entrypoint : own.Entrypoint,
            Env = Environments.Overlay(own.Env ?? [], overrides.Env ?? []),
            WorkingDir = string.IsNullOrEmpty(overrides.WorkingDir) ? own.WorkingDir : overrides.WorkingDir,
            ExposedPorts = overrides.ExposedPorts is { Count: > 0 } ? overrides.ExposedPorts : own.ExposedPorts,
            Volumes = overrides.Volumes is { Count: > 0 } ? overrides.Volumes : own.Volumes,
            Labels = overrides.Labels is { Count: > 0 }
                ? new((own.Labels ?? []).Where(l => !overrides.Labels.ContainsKey(l.Key)).Concat(overrides.Labels))
                : own.Labels,
            Healthcheck = overrides.Healthcheck ?? own.Healthcheck,
            OnBuild = overrides.OnBuild is { Count: > 0 } ? overrides.OnBuild : own.OnBuild,
            StopSignal = string.IsNullOrEmpty(overrides.StopSignal) ? own.StopSignal : overrides.StopSignal,
            Shell = overrides.Shell is { Count: > 0 } ? overrides.Shell : own.Shell,
        };
}

using Swarm.Api.Wire;
using Swarm.Compose.Mounts;
using StackService = Swarm.Chaos.Histories.StackService;

namespace Swarm.Chaos.Stacks;

/// <summary>Describes a service of a compose file by what matters for the judgement.</summary>
internal static class ServiceDescription
{
    /// <summary>Docker's defaults, which also apply to our services.</summary>
    private static readonly TimeSpan DefaultRestartDelay = TimeSpan.FromSeconds(5),
        DefaultCheckInterval = TimeSpan.FromSeconds(30),
        DefaultStartInterval = TimeSpan.FromSeconds(5);

    public static StackService Of(Swarm.Compose.Conversion.StackService service)
    {
        var (mode, template) = (service.Spec.Mode, service.Spec.TaskTemplate!);
        var check = template.ContainerSpec!.Healthcheck;
        var hasCheck = check?.Test is { Count: > 0 } test && test[0] != "NONE";
        return new StackService(
            service.Key,
            mode?.Global is not null ? null : (int)(mode?.Replicated?.Replicas ?? 1),
            hasCheck,
            mode is { ReplicatedJob: not null } or { GlobalJob: not null }
        )
        {
            RestartDelay =
                template.RestartPolicy is { Condition: "none" } ? null
                : template.RestartPolicy?.Delay == 0 ? TimeSpan.Zero
                : Duration(template.RestartPolicy?.Delay) ?? DefaultRestartDelay,
            FirstCheck = hasCheck ? FirstCheck(check!) : TimeSpan.Zero,
            IsCheckedEarly = check?.StartInterval is not > 0 && (template.ContainerSpec.Mounts ?? []).All(mount => mount.ReadOnly == true),
            HasStartPeriod = check?.StartPeriod > 0,
            Data = [.. (template.ContainerSpec.Mounts ?? []).Where(IsLocalData).Select(mount => mount.Target!)],
            KeptData =
            [
                .. (template.ContainerSpec.Mounts ?? [])
                    .Where(mount => IsLocalData(mount) && !service.Spec.IsDisposable(mount))
                    .Select(mount => mount.Target!),
            ],
            BoundData =
            [
                .. (template.ContainerSpec.Mounts ?? [])
                    .Where(mount => IsLocalData(mount) && mount.Type == "bind")
                    .Where(mount => !service.Mounts.Any(bind => bind.IsRelative && bind.Target == mount.Target))
                    .Select(mount => mount.Target!),
            ],
            IsStore = KnownProgram.Of(template.ContainerSpec, [])?.IsStore == true,
            HealthCheck = string.Join(' ', check?.Test?.Skip(1) ?? []),
            StartsFirst = service.Spec.UpdateConfig?.Order == "start-first",
            StopsByKill = template.ContainerSpec.StopSignal is "SIGKILL" or "KILL" or "9",
            Aliases = [service.Name, .. (template.Networks ?? []).SelectMany(network => network.Aliases ?? [])],
            Ports = [.. (service.Spec.EndpointSpec?.Ports ?? []).Where(port => port.PublishedPort > 0)],
            PublishedPorts = [.. (service.Spec.EndpointSpec?.Ports ?? []).Select(port => (int)(port.PublishedPort ?? 0))],
        };
    }

    private static TimeSpan FirstCheck(HealthConfig check) =>
        Duration(check.StartPeriod) is { Ticks: > 0 } period
            ? new TimeSpan(Math.Min(period.Ticks, (Duration(check.StartInterval) ?? DefaultStartInterval).Ticks))
            : Duration(check.Interval) ?? DefaultCheckInterval;

    /// <summary>
    /// Whether a mount keeps data on a single node. Folders of the machine often contain only sources or settings, so they
    /// count only where data is usually kept. The anonymous volumes of replicas end with their tasks.
    /// </summary>
    private static bool IsLocalData(Mount mount) =>
        mount is { ReadOnly: not true, Source.Length: > 0, Target: { } target }
        && mount.Type switch
        {
            "volume" => IsLocal(mount.VolumeOptions?.DriverConfig),
            "bind" => target.StartsWith("/var/lib/", StringComparison.Ordinal) || target.Split('/').Contains("data"),
            _ => false,
        };

    /// <summary>The local driver can also mount a file server, which all nodes reach.</summary>
    private static bool IsLocal(Driver? driver) =>
        driver?.Name is null or "" or "local"
        && driver?.Options?.GetValueOrDefault("type") is not ("nfs" or "nfs4" or "cifs" or "glusterfs" or "ceph");

    /// <summary>Returns <c>null</c> if the default applies.</summary>
    private static TimeSpan? Duration(long? nanoseconds) =>
        nanoseconds is > 0 and var some ? TimeSpan.FromTicks(some / TimeSpan.NanosecondsPerTick) : null;
}

using Swarm.Manager.Allocation;
using Swarm.Manager.Loops;
using Swarm.Manager.Slots;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>Names the settings in which two specs differ. Each entry copies one setting into an empty record to compare it.</summary>
internal static class SpecChanges
{
    internal const string Force = "force";

    private static readonly (string, Func<ContainerSpec, ContainerSpec>)[] OfContainers =
    [
        ("image", container => new() { Image = container.Image }),
        ("container-labels", container => new() { Labels = container.Labels }),
        ("entrypoint", container => new() { Command = container.Command }),
        ("args", container => new() { Args = container.Args }),
        ("hostname", container => new() { Hostname = container.Hostname }),
        ("env", container => new() { Env = container.Env }),
        ("workdir", container => new() { Dir = container.Dir }),
        ("user", container => new() { User = container.User, Groups = container.Groups }),
        ("tty", container => new() { Tty = container.Tty, OpenStdin = container.OpenStdin }),
        ("read-only", container => new() { ReadOnly = container.ReadOnly }),
        ("mounts", container => new() { Mounts = container.Mounts }),
        ("stop-signal", container => new() { StopSignal = container.StopSignal }),
        ("stop-grace-period", container => new() { StopGracePeriod = container.StopGracePeriod }),
        ("healthcheck", container => new() { Healthcheck = container.Healthcheck }),
        ("hosts", container => new() { Hosts = container.Hosts }),
        ("dns", container => new() { Dns = container.Dns }),
        ("secrets", container => new() { Secrets = container.Secrets }),
        ("configs", container => new() { Configs = container.Configs }),
        ("init", container => new() { Init = container.Init }),
        ("sysctls", container => new() { Sysctls = container.Sysctls }),
        ("capabilities", container => new() { CapabilityAdd = container.CapabilityAdd, CapabilityDrop = container.CapabilityDrop }),
        ("ulimits", container => new() { Ulimits = container.Ulimits }),
        ("isolation", container => new() { Isolation = container.Isolation }),
        ("oom-score-adj", container => new() { OomScoreAdj = container.OomScoreAdj }),
        ("privileges", container => new() { Privileges = container.Privileges }),
    ];

    private static readonly (string, Func<TaskSpec, TaskSpec>)[] OfTasks =
    [
        ("limits", task => new() { Limits = task.Limits, PidsLimit = task.PidsLimit }),
        ("reservations", task => new() { Reservations = task.Reservations }),
        ("restart", task => new() { Restart = task.Restart }),
        ("placement", task => new() { Placement = task.Placement }),
        ("log-driver", task => new() { LogDriver = task.LogDriver }),
        ("networks", task => new() { Networks = task.Networks }),
        ("runtime", task => new() { Runtime = task.Runtime }),
        (Force, task => new() { ForceUpdate = task.ForceUpdate }),
    ];

    /// <summary>Clients send back the defaults that they have read, which is no change.</summary>
    private static readonly (string, Func<ServiceSpec, ServiceSpec>)[] OfServices =
    [
        ("labels", spec => new() { Annotations = spec.Annotations }),
        ("replicas", spec => new() { Replicas = spec.Replicas, TotalCompletions = spec.TotalCompletions }),
        ("ports", spec => new() { Endpoint = spec.Endpoint ?? new() }),
        ("update-config", spec => new() { Update = spec.Update ?? UpdateTerms.Default }),
        ("rollback-config", spec => new() { Rollback = spec.Rollback ?? UpdateTerms.Default }),
    ];

    internal static IEnumerable<string> Of(ServiceSpec before, ServiceSpec after)
    {
        var (old, now) = (TasksOf(before), TasksOf(after));
        return Differences(OfContainers, old.Container, now.Container)
            .Concat(Differences(OfTasks, old, now))
            .Concat(Differences(OfServices, before, after));
    }

    internal static bool AffectTasks(ServiceSpec before, ServiceSpec after) =>
        !Codec.AreEqual(TasksOf(before), TasksOf(after))
        || !HostPorts.Of(before).SequenceEqual(HostPorts.Of(after))
        || NetworkNeeds.NeedsIngress(before) != NetworkNeeds.NeedsIngress(after);

    private static TaskSpec TasksOf(ServiceSpec spec) => ComparableSpec.Of(Slots.TaskFactory.SpecOf(spec));

    private static IEnumerable<string> Differences<T>((string Name, Func<T, T> Pick)[] settings, T before, T after)
    {
        if (Codec.AreEqual(before, after))
        {
            return [];
        }

        return settings.Where(setting => !Codec.AreEqual(setting.Pick(before), setting.Pick(after))).Select(setting => setting.Name);
    }
}

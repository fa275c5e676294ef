using Swarm.Manager.Allocation;
using Swarm.Model;

namespace Swarm.Manager.History;

/// <summary>Names the fields in which two specs differ. Each entry copies one field into an empty record to compare it.</summary>
public static class SpecChanges
{
    internal const string Force = "force",
        Labels = "labels";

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

    /// <summary>Returns the names for the history, such as "image" and "labels".</summary>
    internal static IEnumerable<string> Of(ServiceSpec before, ServiceSpec after) =>
        OfTemplates(before, after).Concat(SpecParts.Changed(before, after).Select(part => part.Group).Distinct());

    /// <summary>Also names each label and port. It gives no values, because they may be secret.</summary>
    public static IEnumerable<string> InDetail(ServiceSpec before, ServiceSpec after) =>
        OfTemplates(before, after).Concat(SpecParts.Changed(before, after).Select(NameOf));

    public static string NameOf(SpecPart part) => TerminalText.Printable($"{part.Group} {part.Name}".TrimEnd());

    /// <summary>Joining or leaving the ingress network is no release, but needs new tasks like a restart.</summary>
    internal static bool MakeRevision(ServiceSpec before, ServiceSpec after) =>
        SpecParts.IsOtherRelease(before, after)
        || before.Task.ForceUpdate != after.Task.ForceUpdate
        || NetworkNeeds.NeedsIngress(before) != NetworkNeeds.NeedsIngress(after);

    /// <summary>The labels that say how a spec came about are no change of it.</summary>
    internal static bool Differ(ServiceSpec before, ServiceSpec after) =>
        MakeRevision(before, after) || SpecParts.Changed(before, after).Any(part => part.Of != PartOf.ReleaseNotes);

    private static IEnumerable<string> OfTemplates(ServiceSpec before, ServiceSpec after)
    {
        var (old, now) = (SpecParts.TemplateOf(before), SpecParts.TemplateOf(after));
        return Differences(OfContainers, old.Container, now.Container).Concat(Differences(OfTasks, old, now));
    }

    private static IEnumerable<string> Differences<T>((string Name, Func<T, T> Pick)[] settings, T before, T after)
    {
        if (Codec.AreEqual(before, after))
        {
            return [];
        }

        return settings.Where(setting => !Codec.AreEqual(setting.Pick(before), setting.Pick(after))).Select(setting => setting.Name);
    }
}

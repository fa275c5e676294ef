using System.Collections.Immutable;
using Swarm.Manager.Allocation;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.History;

public enum PartOf
{
    /// <summary>It describes a task. A change makes a revision, and a rollback restores it.</summary>
    Release,

    /// <summary>A deployment has noted it about the release. A rollback restores it, but it can change with the replicas alone.</summary>
    ReleaseNotes,

    /// <summary>It describes how the service is operated. A change applies at once, and outlasts the rollback of other changes.</summary>
    Settings,
}

/// <summary>Says of each field and label of a spec whether it belongs to the release or to the service's settings.</summary>
public static class SpecParts
{
    /// <summary>Labels that Swarm does not know are settings.</summary>
    internal static readonly ILookup<PartOf, string> Labels = new (PartOf Part, string Names)[]
    {
        (PartOf.Release, "swarm.http.port swarm.http.scheme swarm.http.strip-prefix"),
        (PartOf.ReleaseNotes, "com.docker.stack.image swarm.stack.built swarm.stack.kinds swarm.stack.node"),
        (PartOf.ReleaseNotes, "swarm.stack.spec swarm.stack.volumes"),
        (PartOf.Settings, "swarm.http swarm.http.redirect swarm.http.share swarm.http.share-key swarm.http.sticky swarm.http.unavailable"),
        (PartOf.Settings, "swarm.http.allow swarm.http.users swarm.ingress.allow"),
        (PartOf.Settings, "swarm.cron swarm.cron.days swarm.cron.deadline swarm.cron.history swarm.cron.overlap"),
        (PartOf.Settings, "swarm.cron.timeout swarm.cron.timezone"),
        (PartOf.Settings, "swarm.scale swarm.scale.calm swarm.scale.cpu swarm.scale.memory swarm.scale.requests"),
        (PartOf.Settings, "swarm.update swarm.update.credentials swarm.update.interval swarm.update.timezone swarm.update.window"),
        (PartOf.Settings, "swarm.update.canary swarm.update.timeout swarm.drain.timeout swarm.rebalance"),
        (PartOf.Settings, "swarm.volume swarm.volume.disposable swarm.volume.freeze swarm.volume.standby swarm.volume.switch"),
        (PartOf.Settings, "swarm.connections swarm.depends-on swarm.discovery swarm.ingress"),
    }
        .SelectMany(row => row.Names.Split(' '), (row, name) => (row.Part, Name: name))
        .ToLookup(label => label.Part, label => label.Name);

    /// <summary>The task's template is not listed, because all of it belongs to the release.</summary>
    private static readonly SpecPart[] Fields =
    [
        Setting("replicas", "", spec => spec.Replicas, (spec, count) => spec with { Replicas = count }),
        Setting("replicas", "to complete", spec => spec.TotalCompletions, (spec, count) => spec with { TotalCompletions = count }),
        new(PartOf.Release, "ports", "on the host", spec => string.Join(' ', HostPorts.Of(spec)), (spec, _) => spec),
        Setting(
            "ports",
            "mode",
            spec => EndpointOf(spec).Mode,
            (spec, mode) => spec with { Endpoint = EndpointOf(spec) with { Mode = mode } }
        ),
        .. FieldsOf("update-config", spec => spec.Update, (spec, config) => spec with { Update = config }),
    ];

    /// <summary>A spec without these follows the order of its updates, which is no change of them.</summary>
    private static readonly SpecPart[] RollbackFields = FieldsOf("rollback-config", UpdateTerms.RollbackOf, (spec, config) =>
        spec with
        {
            Rollback = config,
        }
    );

    /// <summary>Returns the parts besides the task's template in which two specs differ.</summary>
    public static IEnumerable<SpecPart> Changed(ServiceSpec before, ServiceSpec after)
    {
        var ofRollback = (before.Rollback ?? after.Rollback) is null ? [] : RollbackFields;
        return LabelsOf(before, after)
            .Append(Ports(before, after))
            .Concat(Fields)
            .Concat(ofRollback)
            .Where(part => part.Differs(before, after));
    }

    /// <summary>The counter of restarts belongs to neither part.</summary>
    internal static bool IsOtherRelease(ServiceSpec before, ServiceSpec after) =>
        !ReferenceEquals(before, after)
        && (
            !Codec.AreEqual(TemplateOf(before) with { ForceUpdate = 0 }, TemplateOf(after) with { ForceUpdate = 0 })
            || LabelsOf(before, after).Concat(Fields).Any(part => part.Of == PartOf.Release && part.Differs(before, after))
        );

    /// <summary>Returns a third spec with the changes of settings that lead from one spec to another.</summary>
    internal static ServiceSpec Carry(ServiceSpec before, ServiceSpec after, ServiceSpec onto) =>
        Changed(before, after).Where(part => part.Of == PartOf.Settings).Aggregate(onto, (spec, part) => part.Copy(spec, after));

    internal static TaskSpec TemplateOf(ServiceSpec spec) => ComparableSpec.Of(Orchestration.Slots.TaskFactory.SpecOf(spec));

    /// <summary>Returns the labels of a task with those of another release.</summary>
    internal static ImmutableSortedDictionary<string, string> WithReleaseOf(ServiceSpec spec, SwarmTask task) =>
        task
            .ServiceLabels.RemoveRange(Labels[PartOf.Release])
            .AddRange(spec.Annotations.Labels.Where(label => Labels[PartOf.Release].Contains(label.Key)));

    private static IEnumerable<SpecPart> LabelsOf(ServiceSpec before, ServiceSpec after)
    {
        // The port with which a service becomes a site is also that of its earlier releases.
        var areSites = before.Annotations.Labels.ContainsKey(SiteLabels.Name) && after.Annotations.Labels.ContainsKey(SiteLabels.Name);
        return before.Annotations.Labels.Keys.Union(after.Annotations.Labels.Keys).Select(name => Label(name, areSites));
    }

    private static SpecPart Setting<T>(string group, string name, Func<ServiceSpec, T> get, Func<ServiceSpec, T, ServiceSpec> set) =>
        new(PartOf.Settings, group, name, spec => get(spec), (onto, from) => set(onto, get(from)));

    /// <summary>Clients send back the defaults that they have read, which is no change.</summary>
    private static SpecPart[] FieldsOf(string group, Func<ServiceSpec, UpdateConfig?> get, Func<ServiceSpec, UpdateConfig, ServiceSpec> set)
    {
        return
        [
            Field("parallelism", config => config.Parallelism, (config, value) => config with { Parallelism = value }),
            Field("delay", config => config.Delay, (config, value) => config with { Delay = value }),
            Field("failure-action", config => config.FailureAction, (config, value) => config with { FailureAction = value }),
            Field("monitor", config => config.Monitor, (config, value) => config with { Monitor = value }),
            Field("max-failure-ratio", config => config.MaxFailureRatio, (config, value) => config with { MaxFailureRatio = value }),
            Field("order", config => config.Order, (config, value) => config with { Order = value }),
        ];

        UpdateConfig ConfigOf(ServiceSpec spec) => get(spec) ?? UpdateTerms.Default;

        SpecPart Field<T>(string name, Func<UpdateConfig, T> read, Func<UpdateConfig, T, UpdateConfig> write) =>
            Setting(group, name, spec => read(ConfigOf(spec)), (spec, value) => set(spec, write(ConfigOf(spec), value)));
    }

    private static SpecPart Label(string name, bool areSites)
    {
        var listed = Labels.FirstOrDefault(names => names.Contains(name))?.Key ?? PartOf.Settings;
        var label = Setting(SpecChanges.Labels, name, spec => spec.Annotations.Labels.GetValueOrDefault(name), Set);
        return listed == PartOf.Release && !areSites ? label : label with { Of = listed };

        ServiceSpec Set(ServiceSpec spec, string? value)
        {
            var labels = value is null ? spec.Annotations.Labels.Remove(name) : spec.Annotations.Labels.SetItem(name, value);
            return spec with { Annotations = spec.Annotations with { Labels = labels } };
        }
    }

    /// <summary>Returns the published ports that differ as one part, because a range can have thousands.</summary>
    private static SpecPart Ports(ServiceSpec before, ServiceSpec after)
    {
        var differing = EndpointOf(before).Ports.Where(IsIngress).ToHashSet();
        differing.SymmetricExceptWith(EndpointOf(after).Ports.Where(IsIngress));
        var names = differing.Select(NameOf).ToHashSet();
        return new(
            PartOf.Settings,
            "ports",
            string.Join(' ', names),
            spec => string.Join(' ', EndpointOf(spec).Ports.Where(IsNamed)),
            Copy
        );

        bool IsNamed(PortConfig port) => IsIngress(port) && names.Contains(NameOf(port));

        // A published port needs a virtual address.
        ServiceSpec Copy(ServiceSpec onto, ServiceSpec from)
        {
            var endpoint = EndpointOf(onto);
            var ports = endpoint.Ports.RemoveAll(IsNamed).AddRange(EndpointOf(from).Ports.Where(IsNamed));
            return onto with
            {
                Endpoint = endpoint with { Ports = ports, Mode = ports.Any(IsIngress) ? ResolutionMode.Vip : endpoint.Mode },
            };
        }
    }

    private static string NameOf(PortConfig port) =>
        $"{(port.PublishedPort > 0 ? $"{port.PublishedPort}" : $"to {port.TargetPort}")}/{port.Protocol}".ToLowerInvariant();

    private static bool IsIngress(PortConfig port) => port.PublishMode == PublishMode.Ingress;

    private static EndpointSpec EndpointOf(ServiceSpec spec) => spec.Endpoint ?? new();
}

/// <summary>The smallest thing that a command can change, such as one label.</summary>
/// <param name="Group">Its name in the history.</param>
/// <param name="Copy">Returns the first spec with the value of the second. Only settings are copied.</param>
public sealed record SpecPart(
    PartOf Of,
    string Group,
    string Name,
    Func<ServiceSpec, object?> ValueIn,
    Func<ServiceSpec, ServiceSpec, ServiceSpec> Copy
)
{
    internal bool Differs(ServiceSpec before, ServiceSpec after) => !Equals(ValueIn(before), ValueIn(after));
}

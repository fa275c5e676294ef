using Swarm.Api.Wire;

namespace Swarm.Cli.Services;

/// <summary>Changes nested parts of a service spec, creating missing parents.</summary>
internal static class SpecParts
{
    public static ServiceSpec Task(this ServiceSpec spec, Func<TaskSpec, TaskSpec> change) =>
        spec with
        {
            TaskTemplate = change(spec.TaskTemplate ?? new TaskSpec()),
        };

    public static ServiceSpec Container(this ServiceSpec spec, Func<ContainerSpec, ContainerSpec> change) =>
        spec.Task(task => task with { ContainerSpec = change(task.ContainerSpec ?? new ContainerSpec()) });

    /// <summary>Any setting of the health check enables one that was disabled.</summary>
    public static ServiceSpec Health(this ServiceSpec spec, Func<HealthConfig, HealthConfig> change) =>
        spec.Container(container =>
        {
            var check = container.Healthcheck ?? new HealthConfig();
            return container with { Healthcheck = change(check.Test is ["NONE", ..] ? check with { Test = null } : check) };
        });

    public static ServiceSpec Dns(this ServiceSpec spec, Func<DNSConfig, DNSConfig> change) =>
        spec.Container(container => container with { DNSConfig = change(container.DNSConfig ?? new DNSConfig()) });

    public static ServiceSpec Limits(this ServiceSpec spec, Func<Limit, Limit> change) =>
        spec.Task(task =>
        {
            var resources = task.Resources ?? new ResourceRequirements();
            return task with { Resources = resources with { Limits = change(resources.Limits ?? new Limit()) } };
        });

    public static ServiceSpec Reservations(this ServiceSpec spec, Func<Resources, Resources> change) =>
        spec.Task(task =>
        {
            var resources = task.Resources ?? new ResourceRequirements();
            return task with { Resources = resources with { Reservations = change(resources.Reservations ?? new Resources()) } };
        });

    public static ServiceSpec Restart(this ServiceSpec spec, Func<RestartPolicy, RestartPolicy> change) =>
        spec.Task(task => task with { RestartPolicy = change(task.RestartPolicy ?? new RestartPolicy()) });

    public static ServiceSpec Placement(this ServiceSpec spec, Func<Placement, Placement> change) =>
        spec.Task(task => task with { Placement = change(task.Placement ?? new Placement()) });

    public static ServiceSpec Endpoint(this ServiceSpec spec, Func<EndpointSpec, EndpointSpec> change) =>
        spec with
        {
            EndpointSpec = change(spec.EndpointSpec ?? new EndpointSpec()),
        };

    /// <summary>Adds items to a list. One with the key of an earlier one takes its place, so a repeated item changes nothing.</summary>
    public static IReadOnlyList<T> Merge<T>(IReadOnlyList<T>? list, IEnumerable<T> added, Func<T, string?> key)
    {
        var merged = list?.ToList() ?? [];
        foreach (var item in added)
        {
            var at = merged.FindIndex(known => key(known) == key(item));
            merged.RemoveAll(known => key(known) == key(item));
            merged.Insert(at < 0 ? merged.Count : at, item);
        }

        return merged;
    }

    public static IReadOnlyDictionary<string, string?> Merge(IReadOnlyDictionary<string, string?>? map, IEnumerable<string> pairs)
    {
        var merged = new SortedDictionary<string, string?>(
            (map ?? new Dictionary<string, string?>()).ToDictionary(),
            StringComparer.Ordinal
        );
        foreach (var (key, value) in Flags.Values.Map(pairs))
        {
            merged[key] = value;
        }

        return merged;
    }

    public static IReadOnlyDictionary<string, string?> Without(IReadOnlyDictionary<string, string?>? map, IEnumerable<string> keys)
    {
        var rest = new SortedDictionary<string, string?>((map ?? new Dictionary<string, string?>()).ToDictionary(), StringComparer.Ordinal);
        foreach (var key in keys)
        {
            rest.Remove(key);
        }

        return rest;
    }

    /// <summary>The name before the equals sign.</summary>
    public static string KeyOf(string pair) => pair.Split('=', 2)[0];
}

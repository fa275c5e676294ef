namespace Swarm.Model;

/// <summary>
/// A service label that lists the services it depends on, whose conditions must hold before its tasks are scheduled. It
/// is a label because Docker's ServiceSpec has no such field, and clients that send a spec back would drop an
/// additional one. Format: comma-separated `NAME:CONDITION[:optional]`.
/// </summary>
public static class DependencyLabel
{
    public const string Name = "swarm.depends-on";

    private const string Optional = "optional";

    /// <summary>The conditions in enum order, as spelled in the Compose specification.</summary>
    public static readonly string[] Conditions = ["service_started", "service_healthy", "service_completed_successfully"];

    /// <exception cref="FormatException">The text does not have this format.</exception>
    public static IReadOnlyList<ServiceDependency> Parse(string? text) =>
        TryParse(text)
        ?? throw new FormatException(
            $"invalid value of label {Name}: expected a comma-separated list of NAME:CONDITION[:optional],"
                + $" where CONDITION is one of {string.Join(", ", Conditions)}"
        );

    /// <summary>Returns <c>null</c> if the text does not have this format.</summary>
    public static IReadOnlyList<ServiceDependency>? TryParse(string? text)
    {
        var found = new List<ServiceDependency>();
        foreach (var word in string.IsNullOrEmpty(text) ? [] : text.Split(','))
        {
            var parts = word.Split(':');
            var condition = parts.Length > 1 ? Array.IndexOf(Conditions, parts[1]) : -1;
            if (condition < 0 || parts[0].Length == 0 || parts.Length > 3 || (parts.Length == 3 && parts[2] != Optional))
            {
                return null;
            }

            found.Add(new ServiceDependency(parts[0], (DependencyCondition)condition, IsOptional: parts.Length == 3));
        }

        return found;
    }

    /// <summary>Returns the dependencies of a spec. An older manager may have stored an invalid label, which has none.</summary>
    public static IReadOnlyList<ServiceDependency> In(ServiceSpec spec) =>
        spec.Annotations.Labels.TryGetValue(Name, out var text) ? TryParse(text) ?? [] : [];

    public static string Text(IEnumerable<ServiceDependency> dependencies) =>
        string.Join(
            ',',
            dependencies.Select(one => $"{one.Service}:{Conditions[(int)one.Condition]}{(one.IsOptional ? ":" + Optional : "")}")
        );
}

/// <param name="Service">Name of the service in the cluster.</param>
/// <param name="IsOptional">Whether the dependency is ignored while the service does not exist.</param>
public sealed record ServiceDependency(string Service, DependencyCondition Condition, bool IsOptional);

public enum DependencyCondition
{
    /// <summary>At least one task's container has started.</summary>
    Started,

    /// <summary>
    /// At least one task is running. A task with a health check counts as running only once it is healthy.
    /// </summary>
    Healthy,

    /// <summary>All tasks have completed successfully.</summary>
    Completed,
}

using Swarm.Compose.Tree;
using Swarm.Model;

namespace Swarm.Compose.Conversion;

/// <summary>Converts `depends_on` to a service label that the orchestrator evaluates.</summary>
public static class Dependencies
{
    private const string Key = "depends_on";

    /// <summary>Returns the text of the label, or <c>null</c> if the service has no dependencies.</summary>
    internal static string? Read(Section service, ConversionContext context)
    {
        if (service.Map(Key) is not { } map)
        {
            return null;
        }

        var dependencies = map.Entries()
            .Select(one =>
            {
                var condition = one.Section.Word("condition", DependencyLabel.Conditions) ?? DependencyLabel.Conditions[0];
                var isOptional = one.Section.Flag("required") == false;
                one.Section.Ignore(["restart"], "use `swarm service update --force`");
                one.Section.End();
                if (context.Find("services", one.Name) is null && !isOptional)
                {
                    throw map.Error(one.Name, "undefined service, or not part of the active profiles");
                }

                return new ServiceDependency(
                    context.Scoped(context.WithoutDots(one.Name)),
                    (DependencyCondition)Array.IndexOf(DependencyLabel.Conditions, condition),
                    isOptional
                );
            })
            .ToList();
        return dependencies.Count == 0 ? null : DependencyLabel.Text(dependencies);
    }

    public static bool Awaits(StackService service, StackService other) => Of(service).Any(one => one.Service == other.Name);

    /// <summary>
    /// Sorts services so that dependencies are deployed first. The cluster thus learns of a service's update before its
    /// dependents are updated.
    /// </summary>
    /// <exception cref="ComposeException">The dependencies are circular.</exception>
    internal static IReadOnlyList<StackService> InOrder(IReadOnlyList<StackService> services, Section root)
    {
        var byName = services.ToDictionary(service => service.Name, StringComparer.Ordinal);
        var ordered = new List<StackService>();
        var done = new HashSet<string>(StringComparer.Ordinal);

        // The services that wait for their dependencies. A chain can be too long for recursion.
        var path = new OrderedDictionary<string, Queue<ServiceDependency>>(StringComparer.Ordinal);
        foreach (var first in services)
        {
            Enter(first);
            while (path.Count > 0)
            {
                var (name, open) = path.GetAt(path.Count - 1);
                if (!open.TryDequeue(out var next))
                {
                    path.RemoveAt(path.Count - 1);
                    done.Add(name);
                    ordered.Add(byName[name]);
                }
                else if (byName.TryGetValue(next.Service, out var before))
                {
                    Enter(before);
                }
            }
        }

        return ordered;

        void Enter(StackService service)
        {
            if (path.IndexOf(service.Name) is >= 0 and var start)
            {
                var circle = path.Keys.Skip(start).Append(service.Name).Select(name => byName[name].Key);
                throw root.Error("services", $"circular depends_on: {string.Join(" -> ", circle)}");
            }

            if (!done.Contains(service.Name))
            {
                path.Add(service.Name, new(Of(service)));
            }
        }
    }

    private static IReadOnlyList<ServiceDependency> Of(StackService service) =>
        DependencyLabel.Parse(service.Spec.Labels?.GetValueOrDefault(DependencyLabel.Name));
}

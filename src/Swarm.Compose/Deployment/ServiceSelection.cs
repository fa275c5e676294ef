using Swarm.Compose.Conversion;
using Swarm.Model;

namespace Swarm.Compose.Deployment;

/// <summary>Narrows a stack to the services that the user has named.</summary>
public static class ServiceSelection
{
    /// <summary>Returns these services, the jobs that they wait for, and what they all need. Without names, it returns the stack.</summary>
    /// <exception cref="ComposeException">The stack lacks one of them.</exception>
    public static Stack Of(Stack stack, IReadOnlyList<string> names)
    {
        if (names.Count == 0)
        {
            return stack;
        }

        HashSet<string> selected = [];
        var open = new Queue<StackService>(names.Select(name => Find(stack, name)));
        while (open.TryDequeue(out var next))
        {
            if (selected.Add(next.Name))
            {
                stack.Services.IntersectBy(JobsAwaitedBy(next), job => job.Name).ToList().ForEach(open.Enqueue);
            }
        }

        var services = stack.Services.Where(service => selected.Contains(service.Name)).ToList();
        var tasks = services.ConvertAll(service => service.Spec.TaskTemplate!);
        var networks = tasks.SelectMany(task => task.Networks ?? []).Select(network => network.Target).ToHashSet();
        var configs = tasks.SelectMany(task => task.ContainerSpec!.Configs ?? []).Select(config => config.ConfigName).ToHashSet();
        var secrets = tasks.SelectMany(task => task.ContainerSpec!.Secrets ?? []).Select(secret => secret.SecretName).ToHashSet();
        secrets.UnionWith(services.Select(service => service.Spec.Labels?.GetValueOrDefault(AccessLabels.SiteUsers)));
        return stack with
        {
            Services = services,
            Networks = [.. stack.Networks.Where(network => networks.Contains(network.Name))],
            Secrets = [.. stack.Secrets.Where(secret => secrets.Contains(secret.Key))],
            Configs = [.. stack.Configs.Where(config => configs.Contains(config.Key))],
            Builds = [.. stack.Builds.Where(build => tasks.Exists(task => task.ContainerSpec!.Image == build.Image))],
        };
    }

    private static StackService Find(Stack stack, string name) =>
        stack.Services.FirstOrDefault(service => service.Key == name)
        ?? stack.Services.FirstOrDefault(service => service.Name == name)
        ?? throw new ComposeException(
            $"the compose files have no service {name} in the active profiles: "
                + $"choose among {string.Join(", ", stack.Services.Select(service => service.Key).Order(StringComparer.Ordinal))}"
        );

    private static IEnumerable<string> JobsAwaitedBy(StackService service) =>
        from dependency in DependencyLabel.TryParse(service.Spec.Labels?.GetValueOrDefault(DependencyLabel.Name)) ?? []
        where dependency.Condition == DependencyCondition.Completed
        select dependency.Service;
}

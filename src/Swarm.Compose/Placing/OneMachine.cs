using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Compose.Mounts;

namespace Swarm.Compose.Placing;

/// <summary>Keeps the services of a project that assumes one machine on one node (docs/reference/compose.md).</summary>
internal sealed class OneMachine(Stack stack, StackState state, IReadOnlyList<PlacedMount> mounts, Remarks remarks)
{
    private readonly List<string> _members = [.. stack.Services.Where(service => !service.IsForCluster).Select(service => service.Name)];

    /// <summary>Returns the stack with the node in the records of its services, and a line that names a new choice.</summary>
    /// <param name="asked">The node that the user has named.</param>
    internal (Stack Stack, string? Note) Place(string? asked)
    {
        var reason = stack
            .Services.Where(service => !service.Spec.IsGlobal())
            .Select(ReasonOf)
            .FirstOrDefault(reason => reason is not null);
        if (reason is null || _members.Count == 0)
        {
            if (asked is not null)
            {
                remarks.Problems.Add(
                    "--node places the services of a project that assumes one machine, and this project has no such service"
                );
            }

            return (stack, null);
        }

        var recorded = state.Deployed.Select(NodeOf).FirstOrDefault(node => node is not null);
        if ((asked ?? recorded ?? Choose(reason)) is not { } node)
        {
            return (stack, null);
        }

        if (asked is not null && asked != recorded && !state.Records.Nodes.Contains(asked))
        {
            remarks.Problems.Add(
                $"--node {asked} is not the host name of a node that takes tasks: use one of {string.Join(", ", state.Records.Nodes)}"
            );
        }
        else if (!state.Records.Nodes.Contains(node))
        {
            remarks.Warnings.Add($"the project is kept on node {node}, which takes no tasks now: --node NAME moves it");
        }

        var apart = _members.FindAll(member => asked is null && IsElsewhere(member, node));
        if (apart.Count > 0)
        {
            remarks.Warnings.Add(
                $"the project is kept on node {node}, because {reason}, but {string.Join(", ", apart)} stays where it is: "
                    + $"--node {node} moves it there, and `replicas: 1` in its deploy section leaves it free"
            );
        }

        var kept = stack.Services.IntersectBy(_members.Except(apart), service => service.Name).ToList();
        var note =
            $"The project runs on node {node}, because {reason}. That applies to {string.Join(", ", kept.Select(service => service.Key))}. "
            + "To let a service run elsewhere, write `replicas: 1` in its deploy section";
        var services = stack.Services.Select(service =>
            kept.Contains(service) ? service with { Records = service.Records.Add(Model.ProjectLabels.Node, node) } : service
        );
        var isNews = kept.Exists(service => !state.Deployed.Any(spec => spec.Name == service.Name && NodeOf(spec) == node));
        return (stack with { Services = [.. services] }, isNews ? note : null);
    }

    private static string? NodeOf(ServiceSpec spec) => spec.Label(Model.ProjectLabels.Node);

    private static string? ReasonOf(StackService service) =>
        service.Spec.TaskTemplate! switch
        {
            var task when task.Networks?.Any(network => network.Target == "host") == true => $"{service.Key} uses the host's network",
            var task when task.ContainerSpec!.Labels?.ContainsKey(Model.ProjectLabels.Ports) == true =>
                $"{service.Key} has a loopback port",
            _ when service.Spec.Mounts().Any(mount => Model.MountPaths.HasDockerSocket(mount.Source)) =>
                $"{service.Key} uses Docker's socket",
            _ => null,
        };

    /// <summary>A service that was free until now does not have to leave its node or its data.</summary>
    private bool IsElsewhere(string service, string node) =>
        state.Deployed.Any(spec => spec.Name == service && NodeOf(spec) is null) && NodesOf([service]).Any(other => other != node);

    private IEnumerable<string> NodesOf(List<string> services)
    {
        var ofTasks = state.Records.Placed.Where(placed => services.Contains(placed.Service)).Select(placed => placed.Node);
        var ofData = mounts
            .Where(mount => services.Contains(mount.Service))
            .SelectMany(mount => state.HoldersOf(mount.Home.Name).Append(mount.Node ?? ""));
        return ofTasks.Union(ofData).Where(node => node.Length > 0);
    }

    private int PathsOn(string name) =>
        state.Survey.Nodes.Where(node => node.Name == name).Sum(node => mounts.Count(mount => node.WithData.Contains(mount.Home.Name)));

    /// <summary>Returns <c>null</c> if services would have to leave their nodes.</summary>
    private string? Choose(string reason)
    {
        var records = state.Records;
        var used = NodesOf(_members).Order(StringComparer.Ordinal).ToList();
        if (used.Count <= 1)
        {
            return used.Concat(records.Removed.Select(NodeOf).Intersect(records.Nodes))
                .Concat(records.Nodes.OrderByDescending(PathsOn))
                .FirstOrDefault();
        }

        remarks.Warnings.Add(
            $"the project assumes one machine, because {reason}, "
                + $"but its services are on {string.Join(", ", used)} and may not reach each other: "
                + $"--node {used[0]} moves them together"
        );
        return null;
    }
}

using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>Tells what a drain would do to the tasks and the volumes of a node.</summary>
internal static class DrainEffect
{
    internal static Html Of(StoreView view, Node node)
    {
        var tasks = view.TasksOnNode(node.Id).Where(task => task.DesiredState == TaskState.Running).ToList();
        var others = view
            .Nodes.Where(other =>
                other.Id != node.Id && other is { Spec.Availability: NodeAvailability.Active, Status.State: NodeState.Ready }
            )
            .ToList();

        // The tasks of global services have no slot, and only stop.
        var moving = tasks.FindAll(task => task.Slot > 0);
        var stuck = moving.Where(task => !others.Exists(other => MeetsConstraints(other, task))).Select(ServicePages.NameOf);
        var volumes = moving.SelectMany(new VolumeMap(view).Of).Select(volume => volume.Name);
        return $"""
            <p>The node takes no new tasks, and these leave it: {ListOf(tasks.Select(ServicePages.NameOf).DefaultIfEmpty("none"))}.</p>
            {Warning("No other node can take", stuck)}{Warning("Tasks are down for the last part of the move of these volumes:", volumes)}
            """;
    }

    private static bool MeetsConstraints(Node node, SwarmTask task) =>
        (Constraint.Parse(task.Spec.Placement.Constraints, out _) ?? []).All(constraint => constraint.IsSatisfiedBy(node));

    private static Html Warning(string text, IEnumerable<string> names) =>
        ListOf(names) is { Length: > 0 } list ? Html.Of($"""<p class="banner">{text} {list}.</p>""") : Html.Empty;

    private static string ListOf(IEnumerable<string> names) => string.Join(", ", names.Distinct().Order(StringComparer.Ordinal));
}

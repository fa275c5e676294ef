using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Explanations;

/// <summary>Why one task is on its node, or why some tasks have none.</summary>
/// <param name="Tasks">Their names. There are none if the sentence says that the service has no tasks.</param>
/// <param name="Node">The name of the node, or empty.</param>
/// <param name="Lacks">A line for each set of nodes that lack the same.</param>
/// <param name="Remedies">Changes that would each give a task a node, the smallest first.</param>
public sealed record Explanation(string[] Tasks, string Node, string Text, string[] Lacks, string[] Remedies);

internal sealed record NamedTask(string Name, SwarmTask Task);

/// <summary>Makes the sentences that `service why`, the API and the page show.</summary>
public static class ServiceExplanation
{
    /// <summary>Tasks that wait come last, where a terminal still shows them. If one lacks a node, this costs a whole plan.</summary>
    public static IReadOnlyList<Explanation> Of(StoreView view, Service service)
    {
        var tasks = Slot.Of(view, service).Values.SelectMany(slot => TasksOf(view, service, slot)).ToList();
        if (tasks.Count == 0)
        {
            return [Printable(new([], "", $"Service {service.Spec.Annotations.Name} has no tasks{CauseOfNone(view, service)}", [], []))];
        }

        var hasNode = tasks.ToLookup(named => named.Task.Status.State >= TaskState.Assigned);
        var placed = new PlacedTasks(view);
        return [.. hasNode[true].Select(placed.Explain).Concat(new WaitingTasks(view).Explain(hasNode[false])).Select(Printable)];
    }

    internal static bool NeedsPlan(StoreView view, Service service) =>
        view.TasksOfService(service.Id).Any(task => task.Status is { State: < TaskState.Assigned, Obstacle: TaskObstacle.NoNode });

    /// <summary>Returns the slot's holder and successor, or else a task that has ended for good, as those of jobs do.</summary>
    private static IEnumerable<NamedTask> TasksOf(StoreView view, Service service, Slot slot)
    {
        var place = slot.Key.NodeId.Length > 0 ? new VolumeMap(view).NameOfNode(slot.Key.NodeId) : $"{slot.Key.Number}";
        var name = $"{service.Spec.Annotations.Name}.{place}";
        var active = slot.Live.Where(VolumeMap.IsActive).ToList();
        foreach (var task in active)
        {
            var isSuccessor = active.Exists(other => other.Id == task.PredecessorId);
            yield return new NamedTask(isSuccessor ? $"{name} (next)" : name, task);
        }

        var last = slot.Tasks.LastOrDefault(task => !task.IsWithdrawn && task.JobIteration == service.Job?.Iteration);
        if (active.Count == 0 && last is not null && NodeHealth.EndedByItself(last))
        {
            yield return new NamedTask(name, last);
        }
    }

    private static string CauseOfNone(StoreView view, Service service)
    {
        if (service.Spec is { Mode: ServiceMode.Replicated, Replicas: 0 })
        {
            return ": it has 0 replicas";
        }

        var lacksNodes = service.Spec.Mode.IsPerNode() && !view.Nodes.Any(EligibleNodes.Of(service.Spec.Task));
        return lacksNodes ? ": each node is drained, or does not meet its constraints or its platform" : "";
    }

    private static Explanation Printable(Explanation raw) =>
        new(
            [.. raw.Tasks.Select(TerminalText.Printable)],
            TerminalText.Printable(raw.Node),
            TerminalText.Printable(raw.Text),
            [.. raw.Lacks.Select(TerminalText.Printable)],
            [.. raw.Remedies.Select(TerminalText.Printable)]
        );
}

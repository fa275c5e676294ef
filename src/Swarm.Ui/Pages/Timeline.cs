using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;
using static Swarm.Ui.Pages.Parts;

namespace Swarm.Ui.Pages;

/// <summary>What happened to a service and why, newest first. It reaches back as far as the cluster keeps tasks that have ended.</summary>
internal static class Timeline
{
    private const int MaxEntries = 30;

    internal static Html Of(StoreView view, Service service)
    {
        var slots = view.TasksOfService(service.Id).GroupBy(task => (task.Slot, Node: task.Slot == 0 ? task.NodeId : ""));
        var entries = OfUpdates(service)
            .Concat(slots.SelectMany(slot => OfSlot(view, [.. slot.OrderBy(task => task.Meta.CreatedAt)])))
            .ToList();
        var items = entries
            .OrderBy(entry => entry.At)
            .Reverse()
            .Take(MaxEntries)
            .Select(entry => Html.Of($"<li><time>{Time(view.TimeOfDay(entry.At))}</time><span>{entry.Text}</span></li>"));
        return $"""<ol class="timeline">{items}</ol>{More(entries.Count - MaxEntries)}""";
    }

    private static IEnumerable<Entry> OfUpdates(Service service)
    {
        yield return new(service.Meta.CreatedAt, $"The service was created");
        if (service.UpdateStatus is { StartedAt: { } start })
        {
            yield return new(start, $"The last update or rollback began");
        }

        if (service.UpdateStatus is { CompletedAt: { } end } update)
        {
            yield return new(end, Text(update.Message));
        }
    }

    private static IEnumerable<Entry> OfSlot(StoreView view, List<SwarmTask> tasks)
    {
        SwarmTask? before = null;
        foreach (var task in tasks)
        {
            var (name, status) = (ServicePages.NameOf(task), task.Status);
            var reason = ReasonOf(view, task, before);

            // A rejected task has replaced nothing.
            before = status.State == TaskState.Rejected ? before ?? task : task;
            yield return new(task.Meta.CreatedAt, $"{name} was created{(reason is null ? "" : $", because {reason}")}");
            if (status.State >= TaskState.Running || status.Error.Length > 0)
            {
                var place = view.Nodes.Find(task.NodeId) is { } node ? $" on {node.Description.Hostname}" : "";
                yield return new(
                    task.Status.ReportedAt ?? task.Meta.UpdatedAt,
                    $"{name} {State(Word(status.State))}{place}{(status.Error.Length > 0 ? ": " + status.Cause : "")}"
                );
            }
        }
    }

    /// <summary>Returns <c>null</c> if the records no longer tell.</summary>
    private static string? ReasonOf(StoreView view, SwarmTask task, SwarmTask? before)
    {
        if (task.Restarts > 0)
        {
            return $"the task before it ended (restart {task.Restarts})";
        }

        if (before is null)
        {
            return null;
        }

        var node = view.Nodes.Find(before.NodeId);
        var changes = ServiceSettings.NamesOfChanges(view, before.Spec, task.Spec).DefaultIfEmpty("settings");
        return before switch
        {
            _ when before.Spec.Container.Image != task.Spec.Container.Image => "the image changed",
            _ when !Codec.AreEqual(before.Spec with { ForceUpdate = task.Spec.ForceUpdate }, task.Spec) =>
                $"the {string.Join(" and the ", changes)} changed",
            _ when before.Spec.ForceUpdate != task.Spec.ForceUpdate => "the service was restarted",
            _ when node is not null && (node.DrainedAt <= task.Meta.CreatedAt || before.Status.Error == StopReasons.Drained(node)) =>
                $"{node.Description.Hostname} was drained",
            { Status.State: TaskState.Running or TaskState.Orphaned } when node is { Status.State: not NodeState.Ready } =>
                $"{node.Description.Hostname} does not respond",
            { IsRelocating: true } => "the tasks were rebalanced",
            _ => null,
        };
    }

    private sealed record Entry(DateTimeOffset At, Html Text);
}

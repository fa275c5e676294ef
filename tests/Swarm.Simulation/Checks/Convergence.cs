using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>
/// Checks laws 5 and 11 of docs/architecture/tasks.md: once faults stop, exactly the desired state runs and nothing
/// else is left over. Returns the remaining differences.
/// </summary>
public static class Convergence
{
    public static List<string> Differences(SimulatedCluster world)
    {
        var view = world.Store.View;
        var differences = new List<string>();
        foreach (var node in view.Nodes.Where(node => node.Status.State != NodeState.Ready))
        {
            differences.Add($"{node.Id} is {node.Status.State}");
        }

        foreach (var job in view.Services.Where(service => service.Job is not null))
        {
            differences.AddRange(JobDifferences(view, job));
        }

        foreach (var service in view.Services.Where(service => service.Job is null))
        {
            var tasks = view.TasksOfService(service.Id).Where(task => task.DesiredState <= TaskState.Running).ToList();
            var running = tasks.Count(task => task.Status.State == TaskState.Running);
            var wanted =
                service.Spec.Mode == ServiceMode.Global
                    ? view.Nodes.Count(node => node.Spec.Availability == NodeAvailability.Active)
                    : (int)service.Spec.Replicas;
            var paused = view.Nodes.Count(node => node.Spec.Availability == NodeAvailability.Pause);
            var isConverged = service.Spec.Mode == ServiceMode.Global ? running >= wanted && running <= wanted + paused : running == wanted;
            var cannotRun =
                service.Spec.Task.Container.Image.Contains("missing", StringComparison.Ordinal)
                || service.UpdateStatus?.State is UpdateState.Paused or UpdateState.RollbackPaused
                || tasks.Any(task => WaitsForResources(view, task) || NetworkLaws.WaitsForAddress(view, task))
                || WaitsForDependency(view, service)
                || UpdateWaitsForAddress(view, service);
            if ((!isConverged && !cannotRun) || tasks.Count < Math.Min(1, wanted))
            {
                differences.Add(
                    $"{service.Spec.Annotations.Name}: {running} of {wanted} are running ({string.Join(", ", tasks.Select(Describe))})"
                );
            }

            if (!cannotRun && tasks.Any(task => !IsUpToDate(task, service.Spec.Task) && !HasFailedIn(service, task)))
            {
                differences.Add($"{service.Spec.Annotations.Name} is not updated: {service.UpdateStatus}");
            }

            if (!cannotRun && tasks.FirstOrDefault(task => task.IsRelocating) is { } leaving)
            {
                differences.Add($"should have been replaced: {Describe(leaving)}");
            }

            if (
                !cannotRun
                && service.Spec.Annotations.Labels.ContainsKey(RebalanceLabel.Name)
                && service.Spec.Mode == ServiceMode.Replicated
                && Imbalance(view, tasks) is > 1 and var most
            )
            {
                differences.Add($"{service.Spec.Annotations.Name} is unbalanced: one node has {most} more tasks than another");
            }

            if (service.UpdateStatus?.State == UpdateState.Updating && !cannotRun)
            {
                differences.Add($"{service.Spec.Annotations.Name} is still updating");
            }
        }

        differences.AddRange(world.Checks.Volumes.Differences());
        differences.AddRange(NetworkLaws.Differences(world));
        foreach (var place in view.Tasks.Where(task => task.Spec.Attached is not null))
        {
            if (!world.Machines.Single(machine => machine.Id == place.NodeId).Networks.Attachments.Any(one => one.TaskId == place.Id))
            {
                differences.Add($"the attachment of {place.Spec.Attached!.ContainerId} was not removed");
            }
        }

        foreach (var task in view.Tasks.Where(task => task.Spec.Attached is null))
        {
            if (view.Services.Find(task.ServiceId) is null || task.DesiredState == TaskState.Remove)
            {
                differences.Add($"not removed: {Describe(task)}");
            }
            else if (task.DesiredState == TaskState.Shutdown && !task.Status.State.IsTerminal())
            {
                differences.Add($"not stopped: {Describe(task)}");
            }
        }

        foreach (var machine in world.Machines)
        {
            var expected = view.TasksOnNode(machine.Id)
                .Where(task => task.Spec.Attached is null && task.Status.State == TaskState.Running)
                .Select(task => task.Id)
                .ToHashSet();
            if (!expected.SetEquals(machine.Executor.Running))
            {
                differences.Add(
                    $"{machine.Id} runs [{string.Join(' ', machine.Executor.Running)}], expected [{string.Join(' ', expected)}]"
                );
            }

            var needed = view.TasksOnNode(machine.Id)
                .Where(task => !task.Status.State.IsTerminal() && task.DesiredState <= TaskState.Running)
                .SelectMany(task => task.Spec.Container.Secrets)
                .Select(one => one.Id)
                .ToHashSet();
            differences.AddRange(
                world.Checks.Held(machine.Id).Where(id => !needed.Contains(id)).Select(id => $"{machine.Id} still has secret {id}")
            );

            var known = view.TasksOnNode(machine.Id).Where(task => task.Spec.Attached is null).Select(task => task.Id).ToHashSet();
            differences.AddRange(machine.Executor.All.Where(id => !known.Contains(id)).Select(id => $"{machine.Id} still holds {id}"));
            differences.AddRange(
                machine
                    .Journal.Load()
                    .Where(task => !known.Contains(task.Id))
                    .Select(task => $"{machine.Id} still has a journal entry for {task.Id}")
            );
        }

        foreach (var slot in view.Tasks.Where(task => task.Slot > 0).GroupBy(task => (task.ServiceId, task.Slot)))
        {
            var running = slot.Count(task => task.Status.State == TaskState.Running && task.DesiredState == TaskState.Running);
            var ended = slot.Count(task => task.Status.State.IsTerminal());

            // Completions of a job's current run are kept beside the history. A node that was silent can report a second one.
            var run = view.Services.Find(slot.Key.ServiceId)?.Job?.Iteration;
            var completions = slot.Count(task => run is not null && task.JobIteration == run && task.Status.State == TaskState.Complete);
            if (running > 1 || ended > (view.Cluster!.Spec.TaskHistoryRetentionLimit + Math.Max(1, completions)))
            {
                differences.Add($"slot {slot.Key} has {running} running and {ended} ended tasks");
            }
        }

        return differences;
    }

    /// <summary>
    /// Returns whether the task reports insufficient resources and no eligible node has enough of them.
    /// </summary>
    private static bool WaitsForResources(StoreView view, SwarmTask task) =>
        task.IsPending
        && task.Status.Error.Contains("insufficient resources", StringComparison.Ordinal)
        && view.Nodes.Where(node => task.NodeId.Length == 0 || node.Id == task.NodeId)
            .All(node => Reservations.FreeMemory(view, node) < (task.Spec.Reservations?.MemoryBytes ?? 0));

    /// <summary>Returns whether an update keeps its old tasks, because their successors would get no address.</summary>
    private static bool UpdateWaitsForAddress(StoreView view, Service service) =>
        service.UpdateStatus?.Message.Contains("waiting for a free address", StringComparison.Ordinal) == true
        && (view.Tasks.Any(task => NetworkLaws.WaitsForAddress(view, task)) || NetworkLaws.CannotJoin(view, service));

    /// <summary>An update that tolerates failures completes without these slots.</summary>
    internal static bool HasFailedIn(Service service, SwarmTask task) =>
        service.Update?.FailedSlots.Contains(task.Slot > 0 ? $"{task.Slot}" : task.NodeId) == true;

    /// <summary>A task that meets new constraints is not replaced. Simulated constraints name a node's id.</summary>
    private static bool IsUpToDate(SwarmTask task, TaskSpec spec) =>
        Codec.AreEqual(task.Spec with { Placement = task.Spec.Placement with { Constraints = spec.Placement.Constraints } }, spec)
        && spec.Placement.Constraints.All(one =>
            one.Contains("==", StringComparison.Ordinal) == one.EndsWith(task.NodeId, StringComparison.Ordinal)
        );

    private static int Imbalance(StoreView view, List<SwarmTask> tasks)
    {
        var counts = view.Nodes.Select(node => tasks.Count(task => task.NodeId == node.Id)).ToList();
        return counts.Max() - counts.Min();
    }

    /// <summary>
    /// Returns whether a dependency is missing or has no running task of its current spec, so that only a user can
    /// resolve it.
    /// </summary>
    private static bool WaitsForDependency(StoreView view, Service service) =>
        DependencyLabel
            .Parse(service.Spec.Annotations.Labels.GetValueOrDefault(DependencyLabel.Name))
            .Any(dependency =>
                view.Services.FindByName(dependency.Service) is { } other
                    ? !view.TasksOfService(other.Id)
                        .Any(task => task.Status.State == TaskState.Running && Codec.AreEqual(task.Spec, other.Spec.Task))
                    : !dependency.IsOptional
            );

    /// <summary>
    /// Law 9: each slot completes once, as many slots as requested complete, and no task of the job is left running.
    /// </summary>
    private static IEnumerable<string> JobDifferences(StoreView view, Service job)
    {
        var tasks = view.TasksOfService(job.Id).Where(task => task.JobIteration == job.Job!.Iteration).ToList();
        var complete = tasks
            .Where(task => task.Status.State == TaskState.Complete)
            .Select(task => (task.Slot, job.Spec.Mode == ServiceMode.GlobalJob ? task.NodeId : ""))
            .ToHashSet();
        var wanted = job.Spec.Mode == ServiceMode.GlobalJob ? view.Nodes.Count : (int)job.Spec.TotalCompletions;
        if (complete.Count != wanted)
        {
            yield return $"job {job.Spec.Annotations.Name}: {complete.Count} of {wanted} have completed "
                + $"({string.Join(", ", tasks.Select(Describe))})";
        }

        foreach (var task in tasks.Where(task => !task.Status.State.IsTerminal()))
        {
            yield return $"a job's task is still active: {Describe(task)}";
        }
    }

    internal static string Describe(SwarmTask task) =>
        $"{task.Name} on {(task.NodeId.Length == 0 ? "no node" : task.NodeId)} {task.Status.State} wants "
        + $"{task.DesiredState} {task.Status.Message} {task.Status.Error}".TrimEnd();
}

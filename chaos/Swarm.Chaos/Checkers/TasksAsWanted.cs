using Swarm.Api.Client;

namespace Swarm.Chaos.Checkers;

/// <summary>
/// Checks that after recovery each service has its requested number of tasks, with one task per slot and one container
/// per task, and that nothing runs for a removed service.
/// </summary>
public sealed class TasksAsWanted : IChecker
{
    public const string Property = "what runs is what is wanted";

    public Finding Check(Evidence evidence)
    {
        if (evidence.Services is not { } state)
        {
            return Finding.Unknown(Property, "the tasks could not be listed");
        }

        var violations = state.Wanted.SelectMany(service => Tasks(service, state)).Concat(Containers(state)).ToList();
        return violations.Count > 0 ? Finding.Violated(Property, "the running tasks do not match the services", violations)
            : state.Wanted.Count == 0 ? Finding.Unknown(Property, "no service exists")
            : Finding.Held(
                Property,
                $"{Plural.Of(state.RunningTasks.Count, "task")} of {Plural.Of(state.Wanted.Count, "service")}, "
                    + Plural.Of(state.Containers.Count, "container")
            );
    }

    private static IEnumerable<string> Tasks(WantedService service, ServicesState state)
    {
        var tasks = state.RunningTasks.Where(t => t.ServiceId == service.Id).ToList();
        if (tasks.Count != (int)service.Replicas)
        {
            yield return $"{service.Name} wants {Plural.Of(service.Replicas, "replica")}, but has {Plural.Of(tasks.Count, "running task")}";
        }

        foreach (var slot in tasks.GroupBy(t => t.Slot).Where(g => g.Count() > 1))
        {
            yield return $"slot {slot.Key} of {service.Name} runs {slot.Count()} times: {string.Join(", ", slot.Select(t => t.Id))}";
        }
    }

    private static IEnumerable<string> Containers(ServicesState state)
    {
        var names = state.Wanted.ToDictionary(w => w.Id, w => w.Name);
        var tasks = state.RunningTasks.Where(t => names.ContainsKey(t.ServiceId)).ToDictionary(t => t.Id);
        foreach (var orphan in state.RunningTasks.Where(t => !names.ContainsKey(t.ServiceId)))
        {
            yield return $"task {orphan.Id} belongs to service {orphan.ServiceId}, which does not exist";
        }

        foreach (var container in state.Containers.Where(c => !tasks.ContainsKey(c.TaskId)))
        {
            yield return state.Removed.Contains(container.Service)
                ? $"{container.Node} still runs a container of {container.Service}, which was removed (task {container.TaskId})"
                : $"{container.Node} runs a container of {container.Service} without a running task ({container.TaskId})";
        }

        var running = state.Containers.CountBy(c => c.TaskId).ToDictionary();
        foreach (var task in tasks.Values.Where(t => running.GetValueOrDefault(t.Id) != 1))
        {
            yield return $"task {task.Id} of {names[task.ServiceId]} is reported as running, but has "
                + $"{running.GetValueOrDefault(task.Id)} containers";
        }
    }
}

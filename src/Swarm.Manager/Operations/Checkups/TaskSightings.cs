using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Finds the tasks that run according to the store, but not according to their nodes.</summary>
/// <param name="answers">The answer of each node by its id, or <c>null</c> if it gave none.</param>
/// <param name="hasLeader">Whether the store learns of ended tasks and lost nodes by itself.</param>
internal sealed class TaskSightings(StoreView view, IReadOnlyDictionary<string, CheckupResponse?> answers, bool hasLeader)
{
    internal IEnumerable<Finding> Of(Service service)
    {
        var tasks = view.TasksOfService(service.Id)
            .Where(task => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running })
            .ToList();
        var paused = tasks.FindAll(task => AnswerAbout(task)?.PausedTasks?.Contains(task.Id) == true);
        if (paused is [var first, ..])
        {
            yield return Finding.Failure(
                ServiceTrouble.Topic,
                Text(paused, "paused"),
                $"on node {NodeOf(first)}: swarm unpause {first.Name}"
            );
        }

        if (hasLeader || service.Spec.Mode.IsJob())
        {
            yield break;
        }

        const string advice = "bring back a leader, without which no task is replaced";
        if (tasks.FindAll(task => AnswerAbout(task)?.LiveTasks?.Contains(task.Id) == false) is { Count: > 0 } ended)
        {
            yield return Finding.Failure(ServiceTrouble.Topic, Text(ended, "down"), advice);
        }

        if (tasks.FindAll(task => AnswerAbout(task) is null) is { Count: > 0 } unseen)
        {
            yield return Finding.Warning(ServiceTrouble.Topic, Text(unseen, "out of reach"), advice);
        }

        string Text(List<SwarmTask> some, string state) =>
            $"service {service.UniqueName} has {some.Count} of {tasks.Count} tasks {state}, on "
            + string.Join(", ", some.Select(NodeOf).Distinct().Order(StringComparer.Ordinal));
    }

    private CheckupResponse? AnswerAbout(SwarmTask task) => answers.GetValueOrDefault(task.NodeId);

    private string NodeOf(SwarmTask task) => view.Nodes.Find(task.NodeId)?.Description.Hostname ?? task.NodeId;
}

using Swarm.Api.Wire;
using Swarm.Lab.Members;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Lab.Snapshots;

/// <summary>Counts the tasks that really run. After a restart, the managers still list the earlier ones for a moment.</summary>
internal sealed class TaskCensus(Lab lab, LabSurvey survey)
{
    /// <summary>Returns the number for each service whose tasks return after a shutdown, by its name.</summary>
    public async Task<Dictionary<string, int>> CountAsync(CancellationToken cancellation)
    {
        var running = await Task.WhenAll(survey.Answers.Where(IsHeard).Select(ContainersAsync));
        var containers = running.SelectMany(ids => ids).ToHashSet();
        Dictionary<string, int> counts = [];
        foreach (var cluster in survey.Clusters)
        {
            var services = await cluster.AskAsync(client => client.ServicesAsync(cancellation), cancellation);
            var tasks = await cluster.AskAsync(
                client => client.TasksAsync(cancellation, KeyValuePair.Create("desired-state", "running")),
                cancellation
            );
            var serving = tasks
                .Where(task => task.Status is { State: "running", ContainerStatus.ContainerID: { } id } && containers.Contains(id))
                .ToLookup(task => task.ServiceID);
            foreach (var service in services.Where(Returns))
            {
                counts[service.Spec!.Name!] = serving[service.ID].Count();
            }
        }

        return counts;

        async Task<IEnumerable<string>> ContainersAsync(NodeAnswer node)
        {
            using var client = lab.Connect(node.Name);
            return (await client.ContainersAsync(all: false, cancellation)).Select(container => container.Id);
        }
    }

    /// <exception cref="LabException">A service still has fewer tasks after a minute.</exception>
    public async Task WaitAsync(IReadOnlyDictionary<string, int> wanted, CancellationToken cancellation)
    {
        var start = lab.Host.Time.GetTimestamp();
        while (true)
        {
            var counts = await CountAsync(cancellation);
            var lacking = wanted
                .Where(service => counts.GetValueOrDefault(service.Key) < service.Value)
                .Select(service => service.Key)
                .ToList();
            if (lacking.Count == 0)
            {
                return;
            }

            if (lab.Host.Time.GetElapsedTime(start) > LabCluster.Limit)
            {
                throw new LabException(
                    $"the lab has the snapshot's data, but not all tasks run again: see 'swarm service ps {string.Join(' ', lacking)}'"
                );
            }

            await Task.Delay(LabCluster.PollInterval, lab.Host.Time, cancellation);
        }
    }

    /// <summary>The managers give up the tasks of a node that is cut off only after some seconds.</summary>
    private bool IsHeard(NodeAnswer node)
    {
        var managers = survey.Clusters.Select(cluster => cluster.Managers[0]);
        return node.Swarm is not null && managers.Any(manager => QuorumLoss.AreConnected(survey.Lab.Cuts, manager, node.Name));
    }

    private static bool Returns(Service service)
    {
        var isJob = service.Spec?.Mode is { ReplicatedJob: not null } or { GlobalJob: not null };
        return !isJob && service.Spec?.TaskTemplate?.RestartPolicy?.Condition != "none";
    }
}

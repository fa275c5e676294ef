using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Manager.Dispatch;

/// <summary>Tracks what an agent has received in its session, to send only the differences.</summary>
internal sealed class AssignmentSet(string nodeId, NetworkTables tables, DrainTracker drains)
{
    private Dictionary<string, TaskState> _tasks = [];
    private ImmutableDictionary<string, NetworkTable> _networks = ImmutableDictionary<string, NetworkTable>.Empty;
    private HashSet<string> _secrets = [];
    private HashSet<string> _configs = [];
    private bool _isSent;

    /// <summary>Tasks that should stop but whose agent has not been told yet.</summary>
    internal HashSet<string> Withheld { get; } = [];

    /// <summary>
    /// Returns everything that concerns the node in <paramref name="snapshot"/> and has changed since the last call;
    /// the first time, all of it. Returns <c>null</c> if nothing has changed.
    /// </summary>
    internal Assignments? Next(NetworkSnapshot snapshot)
    {
        var view = snapshot.View;
        Withheld.Clear();
        var tasks = view.TasksOnNode(nodeId)
            .Where(task => task.Status.State >= TaskState.Assigned && task.Spec.Attached is null)
            .Select(task => AsAssigned(task, snapshot))
            .ToList();
        var networks = snapshot.ByNetwork.Where(one => one.Value.Peers.ContainsKey(nodeId)).ToImmutableDictionary();

        // Send secrets and configs only to nodes whose tasks need them, and only while they do.
        var needing = tasks.Where(task => !task.Status.State.IsTerminal() && task.DesiredState <= TaskState.Running).ToList();
        var secrets = needing
            .SelectMany(task => task.Spec.Container.Secrets)
            .Select(one => view.Secrets.Find(one.Id))
            .OfType<Secret>()
            .DistinctBy(one => one.Id)
            .ToList();
        var configs = needing
            .SelectMany(task => task.Spec.Container.Configs)
            .Select(one => view.Configs.Find(one.Id))
            .OfType<Config>()
            .DistinctBy(one => one.Id)
            .ToList();

        var nextTasks = tasks.ToDictionary(task => task.Id, task => task.DesiredState);
        var nextSecrets = secrets.Select(one => one.Id).ToHashSet(StringComparer.Ordinal);
        var nextConfigs = configs.Select(one => one.Id).ToHashSet(StringComparer.Ordinal);

        // All other fields of a task never change, or are reported by the agent itself.
        var changed = tasks.FindAll(task => !_tasks.TryGetValue(task.Id, out var desired) || desired != task.DesiredState);
        var difference = new Assignments
        {
            Complete = !_isSent,
            Tasks = [.. changed.Select(task => WithDefaults(task, view.Cluster))],
            Ranks = [.. changed.Select(new StartRanks(view).Of)],
            RemovedTasks = [.. _tasks.Keys.Where(id => !nextTasks.ContainsKey(id)).Order(StringComparer.Ordinal)],
            // Only labels can change, not the value.
            Secrets =
            [
                .. secrets
                    .Where(one => !_secrets.Contains(one.Id))
                    .Select(secret => secret with { Meta = secret.Meta.WithTimes(view.TimeOfDay) }),
            ],
            RemovedSecrets = [.. _secrets.Where(id => !nextSecrets.Contains(id)).Order(StringComparer.Ordinal)],
            Configs = [.. configs.Where(one => !_configs.Contains(one.Id))],
            RemovedConfigs = [.. _configs.Where(id => !nextConfigs.Contains(id)).Order(StringComparer.Ordinal)],
            Networks =
            [
                .. networks
                    .Where(one => _networks.GetValueOrDefault(one.Key) != one.Value)
                    .OrderBy(one => one.Key, StringComparer.Ordinal)
                    .Select(one => tables.Between(_networks.GetValueOrDefault(one.Key), one.Value)),
            ],
            RemovedNetworks = [.. _networks.Keys.Where(id => !networks.ContainsKey(id)).Order(StringComparer.Ordinal)],
            NetworksIndex = view.Index,
        };
        foreach (
            var id in difference
                .Tasks.Where(task => task.DesiredState > TaskState.Running)
                .Select(task => task.Id)
                .Concat(difference.RemovedTasks)
        )
        {
            drains.Forget(id);
        }

        (_tasks, _secrets, _configs, _networks) = (nextTasks, nextSecrets, nextConfigs, networks);
        var isEmpty =
            _isSent
            && difference.Tasks.IsEmpty
            && difference.RemovedTasks.IsEmpty
            && difference.Secrets.IsEmpty
            && difference.RemovedSecrets.IsEmpty
            && difference.Configs.IsEmpty
            && difference.RemovedConfigs.IsEmpty
            && difference.Networks.IsEmpty
            && difference.RemovedNetworks.IsEmpty;
        _isSent = true;
        return isEmpty ? null : difference;
    }

    private static SwarmTask WithDefaults(SwarmTask task, Cluster? cluster) =>
        task.Spec.LogDriver is null && cluster?.Spec is { IsLogDriverValid: true, LogDriver: var driver }
            ? task with
            {
                Spec = task.Spec with { LogDriver = driver },
            }
            : task;

    /// <summary>
    /// Returns the task as the agent should see it. The order to stop a running task is withheld until other nodes no
    /// longer send it new connections.
    /// </summary>
    private SwarmTask AsAssigned(SwarmTask task, NetworkSnapshot snapshot)
    {
        if (
            task.DesiredState <= TaskState.Running
            || task.Status.State != TaskState.Running
            || task.Networks.IsEmpty
            || _tasks.GetValueOrDefault(task.Id) > TaskState.Running
            || drains.MayStop(task, snapshot)
        )
        {
            return task;
        }

        Withheld.Add(task.Id);
        return task with { DesiredState = TaskState.Running };
    }
}

using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent;

/// <summary>
/// Keeps the secrets and configs that this node's tasks need. They are stored in memory only, so a restarted agent
/// waits until the managers send them again.
/// </summary>
internal sealed class SecretStore
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Secret> _secrets = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Config> _configs = new(StringComparer.Ordinal);
    private Latch _changed = new();
    private bool _isComplete;

    internal void Apply(Assignments assignments)
    {
        Latch changed;
        lock (_lock)
        {
            if (assignments.Complete)
            {
                _secrets.Clear();
                _configs.Clear();
                _isComplete = true;
            }

            foreach (var secret in assignments.Secrets)
            {
                _secrets[secret.Id] = secret;
            }

            foreach (var config in assignments.Configs)
            {
                _configs[config.Id] = config;
            }

            foreach (var id in assignments.RemovedSecrets)
            {
                _secrets.Remove(id);
            }

            foreach (var id in assignments.RemovedConfigs)
            {
                _configs.Remove(id);
            }

            (changed, _changed) = (_changed, new Latch());
        }

        changed.Open();
    }

    /// <summary>
    /// Returns the values that a task uses. They arrive together with the task, so once the store is complete, missing
    /// ones no longer exist in the cluster.
    /// </summary>
    /// <exception cref="TaskRejectedException">
    /// A value was removed while the service that uses it was being created.
    /// </exception>
    internal async Task<TaskSecrets> ForAsync(SwarmTask task, CancellationToken cancellation)
    {
        var container = task.Spec.Container;
        while (true)
        {
            Latch changed;
            lock (_lock)
            {
                var missing = Missing("secret", container.Secrets, _secrets) ?? Missing("config", container.Configs, _configs);
                if (missing is null)
                {
                    return new TaskSecrets(Pick(container.Secrets, _secrets), Pick(container.Configs, _configs));
                }

                if (_isComplete)
                {
                    // The leader sends no values for a task that it has already told to stop.
                    cancellation.ThrowIfCancellationRequested();
                    throw new TaskRejectedException(missing);
                }

                changed = _changed;
            }

            await changed.WaitAsync(cancellation);
        }
    }

    /// <summary>Returns the secrets of a task without waiting, or <c>null</c> if one is missing.</summary>
    internal IReadOnlyList<Secret>? Find(SwarmTask task)
    {
        var references = task.Spec.Container.Secrets;
        lock (_lock)
        {
            return references.All(one => _secrets.ContainsKey(one.Id)) ? Pick(references, _secrets).Values.ToList() : null;
        }
    }

    private static string? Missing<T>(string kind, ImmutableArray<FileReference> references, Dictionary<string, T> values) =>
        references.FirstOrDefault(one => !values.ContainsKey(one.Id)) is { } missing
            ? $"{kind} {missing.Name} ({missing.Id}) no longer exists in the swarm"
            : null;

    private static Dictionary<string, T> Pick<T>(ImmutableArray<FileReference> references, Dictionary<string, T> values) =>
        references.DistinctBy(one => one.Id).ToDictionary(one => one.Id, one => values[one.Id]);
}

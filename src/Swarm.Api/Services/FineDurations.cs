using System.Collections.Immutable;

namespace Swarm.Api.Services;

/// <summary>
/// Preserves the nanoseconds of durations. The model has a resolution of 100 ns, so finer values are stored separately and
/// restored in responses.
/// </summary>
internal static class FineDurations
{
    /// <summary>
    /// Returns the durations that the model cannot represent, in nanoseconds by setting. It is usually empty.
    /// </summary>
    internal static ImmutableSortedDictionary<string, long> Of(Wire.ServiceSpec spec)
    {
        var fine = ImmutableSortedDictionary<string, long>.Empty.WithComparers(StringComparer.Ordinal);
        Visit(spec, (name, value) =>
        {
            if (value is { } nanoseconds && nanoseconds % TimeSpan.NanosecondsPerTick != 0)
            {
                fine = fine.SetItem(name, nanoseconds);
            }

            return value;
        });
        return fine;
    }

    /// <summary>An entry applies only to the value that it refines, because a rollback can keep a later setting.</summary>
    internal static Wire.ServiceSpec Restore(Wire.ServiceSpec spec, ImmutableSortedDictionary<string, long> fine)
    {
        return fine.IsEmpty ? spec : Visit(spec, Refined);

        long? Refined(string name, long? value) =>
            fine.TryGetValue(name, out var nanoseconds) && Math.Abs(nanoseconds - (value ?? 0)) < TimeSpan.NanosecondsPerTick
                ? nanoseconds
                : value;
    }

    private static Wire.ServiceSpec Visit(Wire.ServiceSpec spec, Func<string, long?, long?> change) =>
        spec with
        {
            UpdateConfig = Update(spec.UpdateConfig, "UpdateConfig", change),
            RollbackConfig = Update(spec.RollbackConfig, "RollbackConfig", change),
            TaskTemplate = spec.TaskTemplate is { } task
                ? task with
                {
                    RestartPolicy = task.RestartPolicy is { } policy
                        ? policy with
                        {
                            Delay = change("RestartPolicy.Delay", policy.Delay),
                            Window = change("RestartPolicy.Window", policy.Window),
                        }
                        : null,
                    ContainerSpec = task.ContainerSpec is { } container
                        ? container with
                        {
                            StopGracePeriod = change("StopGracePeriod", container.StopGracePeriod),
                        }
                        : null,
                }
                : null,
        };

    private static Wire.UpdateConfig? Update(Wire.UpdateConfig? config, string name, Func<string, long?, long?> change) =>
        config is null
            ? null
            : config with
            {
                Delay = change(name + ".Delay", config.Delay),
                Monitor = change(name + ".Monitor", config.Monitor),
            };
}

using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Running;

/// <summary>Waits until health checks have had all their retries. It counts real checks, because each may take until its timeout.</summary>
internal static class HealthWatch
{
    /// <summary>Docker's default, which also applies to our containers.</summary>
    private const int DefaultRetries = 3;

    /// <summary>It suffices for the defaults: three intervals and three timeouts of 30 seconds.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(190);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns the services whose checks take longer than the limit. Containers that have exited are skipped.</summary>
    public static async Task<IReadOnlyList<string>> WaitAsync(
        StackTest stack,
        IReadOnlyList<string> services,
        DateTimeOffset since,
        CancellationToken cancellation
    )
    {
        var cluster = stack.Shell.Cluster;
        var open = stack
            .Journal.Alive.Where(container => services.Contains(container.Task.Service) && container.Details.State.Health is not null)
            .ToDictionary(container => container, _ => new HashSet<DateTimeOffset>());
        var slow = open.Keys.Where(container => Interval(container) * Retries(container) > Limit).ToList();
        slow.ForEach(container => open.Remove(container));
        while (open.Count > 0 && cluster.Time.GetUtcNow() - since < Limit)
        {
            await Task.Delay(PollInterval, cluster.Time, cancellation);
            foreach (var (container, checks) in open.ToList())
            {
                var health = await container.HealthAsync(cluster, cancellation);
                checks.UnionWith((health?.Log ?? []).Select(check => check.Start).Where(start => start > since));

                // A check that fails is followed until it passes, or has had its retries.
                var isDone = checks.Count >= Retries(container) && health?.FailingStreak == 0;
                if (isDone || !container.IsAlive || health?.FailingStreak >= Retries(container))
                {
                    open.Remove(container);
                }
            }
        }

        return [.. slow.Concat(open.Keys).Select(container => container.Task.Service).Distinct()];
    }

    private static int Retries(TaskContainer container) =>
        container.Details.Config.Healthcheck?.Retries is > 0 and var own ? own : DefaultRetries;

    private static TimeSpan Interval(TaskContainer container) =>
        new((container.Details.Config.Healthcheck?.Interval ?? 0) / TimeSpan.NanosecondsPerTick);
}

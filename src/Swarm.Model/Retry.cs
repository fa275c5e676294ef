namespace Swarm.Model;

/// <summary>Repeats an attempt after a pause, as long as it fails for a reason that may pass.</summary>
public sealed class Retry(TimeProvider time, TimeSpan pause, Func<Exception, bool> mayPass)
{
    /// <summary>The time from the first failure after which a failure is thrown.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.MaxValue;

    /// <summary>If set, the pause doubles up to this length.</summary>
    public TimeSpan? MaxPause { get; init; }

    /// <summary>Gets each failure that is not thrown.</summary>
    public Action<Exception>? Report { get; init; }

    public Task RunAsync(Func<Task> attempt, CancellationToken cancellation) =>
        RunAsync(
            async () =>
            {
                await attempt();
                return true;
            },
            cancellation
        );

    public async Task<T> RunAsync<T>(Func<Task<T>> attempt, CancellationToken cancellation)
    {
        long? failingSince = null;
        for (var wait = pause; ; wait = Backoff.Next(wait, MaxPause ?? pause))
        {
            try
            {
                return await attempt();
            }
            catch (Exception failure) when (mayPass(failure) && time.GetElapsedTime(failingSince ??= time.GetTimestamp()) < Limit)
            {
                Report?.Invoke(failure);
                await Task.Delay(wait, time, cancellation);
            }
        }
    }
}

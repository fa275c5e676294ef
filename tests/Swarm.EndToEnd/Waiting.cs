using System.Diagnostics;
using Swarm.Api.Client;

namespace Swarm.EndToEnd;

/// <summary>Waits for conditions with a deadline.</summary>
internal static class Waiting
{
    /// <summary>Multiplies limits and intervals, because virtual machines have an emulated processor.</summary>
    internal static readonly int Slowness = Year.VirtualCluster.IsChosen ? 10 : 1;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50 * Slowness);

    /// <summary>Repeats <paramref name="check"/> until it returns a value. An engine that fails or does not respond is retried.</summary>
    /// <param name="describe">Describes the last known state if the wait times out.</param>
    internal static async Task<T> UntilAsync<T>(string condition, Func<Task<T?>> check, Func<string> describe, int seconds = 60)
        where T : class
    {
        var watch = Stopwatch.StartNew();
        Exception? last = null;
        while (watch.Elapsed < TimeSpan.FromSeconds(seconds * Slowness))
        {
            try
            {
                if (await check() is { } result)
                {
                    return result;
                }
            }
            catch (Exception e) when (e is EngineUnreachableException or EngineClientException or OperationCanceledException)
            {
                last = e;
            }

            await Task.Delay(PollInterval);
        }

        throw new TimeoutException($"timed out after {seconds * Slowness} s: {condition}\nlast error: {last?.Message}\n{describe()}");
    }
}

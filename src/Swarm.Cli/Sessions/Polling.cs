using System.Net;
using Swarm.Api.Client;

namespace Swarm.Cli.Sessions;

/// <summary>Waits for something that the managers do, also across a change of leader.</summary>
internal static class Polling
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Time that the managers may take to elect a leader.</summary>
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Asks until the answer is not <c>null</c>.</summary>
    public static async Task<T> UntilAsync<T>(Func<Task<T?>> ask, TimeProvider time, CancellationToken cancellation)
        where T : class
    {
        var answered = time.GetTimestamp();
        while (true)
        {
            try
            {
                if (await ask() is { } answer)
                {
                    return answer;
                }

                answered = time.GetTimestamp();
            }
            catch (EngineClientException e)
                when (e.Status == HttpStatusCode.ServiceUnavailable && time.GetElapsedTime(answered) < ElectionTimeout)
            {
                // The next leader continues.
            }

            await Task.Delay(Interval, time, cancellation);
        }
    }
}

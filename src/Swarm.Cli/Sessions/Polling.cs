using System.Net;
using Swarm.Api.Client;

namespace Swarm.Cli.Sessions;

/// <summary>Waits for something that the managers do, also across a change of leader.</summary>
internal static class Polling
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Time that the managers may take to elect a leader.</summary>
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Repeats a request while the managers have no leader.</summary>
    public static Task<T> AskAsync<T>(Session session, Func<Task<T>> request, CancellationToken cancellation)
        where T : class => UntilAsync<T>(async () => await request(), session.Time, cancellation);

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

using System.Net;
using Swarm.Api.Client;

namespace Swarm.Cli.Services;

/// <summary>Keeps a change of leader from ending a command that only waits: what it waits for is stored, and continues meanwhile.</summary>
internal static class Elections
{
    /// <summary>Time that the managers may take to elect a leader.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Repeats a request while the managers have no leader.</summary>
    public static async Task<T> OutlastAsync<T>(Session session, Func<Task<T>> request, CancellationToken cancellation)
    {
        var start = session.Time.GetTimestamp();
        while (true)
        {
            try
            {
                return await request();
            }
            catch (EngineClientException e)
                when (e.Status == HttpStatusCode.ServiceUnavailable && session.Time.GetElapsedTime(start) < Timeout)
            {
                await Task.Delay(RetryDelay, session.Time, cancellation);
            }
        }
    }
}

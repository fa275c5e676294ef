using Swarm.Images;

namespace Swarm.BuildKit.Sessions;

/// <summary>Lets the concurrent requests of one build wait for each other, with a time limit.</summary>
internal static class Rendezvous
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <param name="timeoutMessage">The error message after a timeout.</param>
    /// <exception cref="EngineException">400: the other request did not arrive in time.</exception>
    public static async Task WaitAsync(Task arrival, string timeoutMessage, TimeProvider time, CancellationToken cancellation)
    {
        try
        {
            await arrival.WaitAsync(Timeout, time, cancellation);
        }
        catch (TimeoutException e)
        {
            throw new EngineException(400, timeoutMessage, e);
        }
    }
}

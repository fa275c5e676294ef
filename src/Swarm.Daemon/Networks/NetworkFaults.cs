using Swarm.Images;
using Swarm.Networking;

namespace Swarm.Daemon.Networks;

/// <summary>Converts errors of the networking project to API errors.</summary>
internal static class NetworkFaults
{
    /// <exception cref="EngineException">The action failed with a <see cref="NetworkFault"/> or an error from the kernel.</exception>
    public static async Task<T> CatchAsync<T>(Func<Task<T>> action)
    {
        try
        {
            return await action();
        }
        catch (NetworkFault fault)
        {
            throw new EngineException(
                fault.Kind switch
                {
                    NetworkFaultKind.Invalid => 400,
                    NetworkFaultKind.Forbidden => 403,
                    NetworkFaultKind.NotFound => 404,
                    NetworkFaultKind.Conflict => 409,
                    NetworkFaultKind.Unsupported => 501,
                    _ => 500,
                },
                fault.Message,
                fault
            );
        }
        catch (IOException error)
        {
            throw new EngineException(500, error.Message, error);
        }
    }
}

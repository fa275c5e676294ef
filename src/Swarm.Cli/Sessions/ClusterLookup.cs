using System.Net;
using Swarm.Api.Client;

namespace Swarm.Cli.Sessions;

/// <summary>Some commands look in the cluster for a name that the engine's own node does not know.</summary>
internal static class ClusterLookup
{
    /// <summary>Keeps a caller from reporting a name as missing when the cluster has not said so.</summary>
    /// <exception cref="CommandException">The engine is a manager that cannot ask its cluster, as without a leader.</exception>
    public static async Task RequireAnswerAsync(
        EngineClient engine,
        string name,
        EngineClientException refusal,
        CancellationToken cancellation
    )
    {
        // Nodes that are no managers refuse with the same status.
        if (refusal.Status == HttpStatusCode.ServiceUnavailable && (await engine.InfoAsync(cancellation)).Swarm?.ControlAvailable == true)
        {
            throw new CommandException($"cannot look up {name} in the cluster: {refusal.Message}");
        }
    }
}

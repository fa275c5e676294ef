using Swarm.Api.Client;
using Swarm.Cli.Backups;

namespace Swarm.Commands.Backups;

/// <summary>Asks an engine whose volumes it has.</summary>
internal static class VolumeOrigins
{
    /// <summary>Returns the origin of the volumes that belong to the engine's own node.</summary>
    public static async Task<VolumeOrigin> OfNodeAsync(EngineClient client, CancellationToken cancellation)
    {
        var info = await client.InfoAsync(cancellation);
        if (info.Swarm is not { NodeID.Length: > 0 } member)
        {
            return VolumeOrigin.OfEngine(info.Name ?? "", info.ID ?? "");
        }

        // Docker's API names the cluster only on managers. A worker of an older version counts as a cluster of its own.
        using var ping = await client.RequestAsync(HttpMethod.Get, "/_ping", cancellation);
        var cluster = ping.Headers.TryGetValues("Swarm-Cluster", out var values) ? values.First() : member.Cluster?.ID;
        return VolumeOrigin.OfNode(info.Name ?? "", member.NodeID, cluster ?? member.NodeID);
    }
}

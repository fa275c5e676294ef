using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Backups;

namespace Swarm.Cli.OwnCommands.Backups;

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

        // Docker's API names the cluster only on managers. A worker of Docker counts as a cluster of its own.
        using var ping = await client.RequestAsync(HttpMethod.Get, "/_ping", cancellation);
        var cluster = ping.Headers.TryGetValues("Swarm-Cluster", out var values) ? values.First() : member.Cluster?.ID;
        return VolumeOrigin.OfNode(info.Name ?? "", member.NodeID, cluster ?? member.NodeID);
    }

    /// <summary>
    /// Returns the copies of a volume that a name can mean: those that are current for services, or else those of all nodes.
    /// There are none on a worker, and on an engine that does not know the cluster's volumes.
    /// </summary>
    /// <param name="reference">NAME, or NAME@NODE.</param>
    public static async Task<List<ClusterVolume>> FindAsync(
        EngineClient client,
        string reference,
        TextWriter warnings,
        CancellationToken cancellation
    )
    {
        if ((await client.InfoAsync(cancellation)).Swarm?.ControlAvailable != true)
        {
            return [];
        }

        try
        {
            var all = (await client.ClusterVolumesAsync(withSizes: false, cancellation)).Volumes;
            var named = all.Where(one =>
                    one.State is not ("aside" or "standby")
                    && new[] { "", "@" + one.Node, "@" + one.NodeID }.Any(at => one.Name + at == reference)
                )
                .ToList();
            return named.FindAll(one => one.ID.Length > 0 || named.TrueForAll(other => other.ID.Length == 0));
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.ServiceUnavailable)
        {
            await warnings.WriteLineAsync($"WARNING: using the engine's own node, because the cluster's volumes are unknown: {e.Message}");
            return [];
        }
    }
}

using Swarm.Api.Client;
using Swarm.Api.Wire;

namespace Swarm.Cli.Volumes;

/// <summary>Follows a move or a replacement of a volume, which continues if the client ends.</summary>
internal static class VolumeSwitch
{
    /// <summary>Prints the progress and the result.</summary>
    /// <exception cref="IOException">The volume has not arrived.</exception>
    public static async Task WaitAsync(
        EngineClient client,
        ClusterVolumeChange change,
        TextWriter output,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var (printed, hasArrived) = ("", false);
        var volume = await Polling.UntilAsync(PollAsync, time, cancellation);
        if (volume is not { State: "current", Error: "" })
        {
            throw new IOException(
                volume.Error.Length > 0 ? volume.Error : $"volume {volume.Name} is on node {volume.Node}, and {volume.Note}"
            );
        }

        if (!hasArrived)
        {
            throw new IOException($"volume {volume.Name} is on node {volume.Node}, because another change has overtaken this one");
        }

        await output.WriteLineAsync($"volume {volume.Name} is on node {volume.Node}");

        async Task<ClusterVolume?> PollAsync()
        {
            var now = await client.ClusterVolumeAsync(change.ID, cancellation);
            hasArrived |= now.NodeID == change.NodeID || now.ArrivalNodeID == change.NodeID;
            if (now.State is not ("moving" or "switching"))
            {
                return now;
            }

            if (now.Note != printed)
            {
                await output.WriteLineAsync($"{now.Name} {printed = now.Note}");
                await output.FlushAsync(cancellation);
            }

            return null;
        }
    }
}

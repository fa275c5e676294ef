using System.Collections.Immutable;

namespace Swarm.Agent;

/// <summary>Finds the nodes that do not answer while no leader does it, so that this node sends them no requests.</summary>
/// <param name="findSilent">Asks the nodes that have endpoints, and returns the ids of those that do not answer.</param>
internal sealed class PeerWatch(
    LeaderContact contact,
    NetworkApplier networks,
    Func<CancellationToken, Task<ImmutableHashSet<string>>> findSilent,
    TimeProvider time
)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>A new leader needs some seconds to find the dead nodes itself.</summary>
    private static readonly TimeSpan Overlap = TimeSpan.FromSeconds(10);

    internal async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await contact.LostAsync(cancellation);
            await Task.Delay(Pause, time, cancellation);
            ImmutableHashSet<string> silent = [];
            var aloneAt = time.GetTimestamp();
            while (contact.AloneFor is not null || (!silent.IsEmpty && time.GetElapsedTime(aloneAt) < Overlap))
            {
                aloneAt = contact.AloneFor is null ? aloneAt : time.GetTimestamp();
                silent = await findSilent(cancellation);
                networks.AvoidNodes(silent);
                await Task.Delay(Pause, time, cancellation);
            }

            networks.AvoidNodes([]);
        }
    }
}

using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Agent;

/// <summary>
/// Decides for this node whether the tasks of nodes that are down are dead. The leader cannot know that, because a node may have lost only
/// its daemon or its way to the managers.
/// </summary>
internal sealed class SilentTaskWatch(
    NetworkApplier networks,
    Func<CancellationToken, Task<ImmutableHashSet<NetworkMember>>> findUnreachable,
    TimeProvider time
)
{
    /// <summary>It is short, because it delays the verdict on a second node that goes down.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    internal async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await networks.WaitForSilentTaskAsync(cancellation);
            ImmutableHashSet<NetworkMember> unreachable;
            do
            {
                networks.SetUnreachable(unreachable = await findUnreachable(cancellation));
                await Task.Delay(Pause, time, cancellation);
            } while (!unreachable.IsEmpty);
        }
    }
}

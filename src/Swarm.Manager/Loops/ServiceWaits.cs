using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Loops;

/// <summary>Lets the loop of a feature sleep while no service uses the feature.</summary>
internal static class ServiceWaits
{
    /// <summary>Returns when the index has a service.</summary>
    internal static async Task WaitForServiceAsync(this IObjectStore store, TableIndex<Service> index, CancellationToken cancellation)
    {
        while (true)
        {
            using var watch = store.Watch();
            if (watch.Start.Services.In(index).Count > 0)
            {
                return;
            }

            await watch.WaitForAsync(
                commit => commit.Changes.Any(change => change.New is Service one && index.Includes(one)),
                cancellation
            );
        }
    }
}

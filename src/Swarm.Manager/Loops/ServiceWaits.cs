using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Loops;

/// <summary>Lets the loop of a feature sleep while no service uses the feature.</summary>
internal static class ServiceWaits
{
    /// <summary>Returns when a relevant service exists.</summary>
    internal static async Task WaitForServiceAsync(this IObjectStore store, Func<Service, bool> isRelevant, CancellationToken cancellation)
    {
        while (true)
        {
            using var watch = store.Watch();
            if (watch.Start.Services.Any(isRelevant))
            {
                return;
            }

            await watch.WaitForAsync(commit => commit.Changes.Any(change => change.New is Service one && isRelevant(one)), cancellation);
        }
    }
}

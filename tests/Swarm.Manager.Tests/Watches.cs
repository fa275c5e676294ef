using Swarm.Store;

namespace Swarm.Manager.Tests;

internal static class Watches
{
    /// <summary>Waits for the next commit.</summary>
    /// <exception cref="InvalidOperationException">Commits were dropped.</exception>
    internal static async Task<StoreCommit> NextAsync(this StoreWatch watch, CancellationToken cancellation = default)
    {
        await watch.WaitAsync(cancellation);
        return watch.TryRead() ?? throw new InvalidOperationException("the watch fell behind");
    }
}

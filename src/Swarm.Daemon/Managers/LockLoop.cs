using Swarm.Security.Certificates;
using Swarm.Security.Keys;
using Swarm.Store;

namespace Swarm.Daemon.Managers;

/// <summary>
/// Applies the cluster's autolock setting to this manager's keys. Replaces a data key that was stored unencrypted.
/// </summary>
internal static class LockLoop
{
    /// <summary>Runs until cancelled.</summary>
    /// <param name="rewrap">Re-encrypts all log files with the given data keys.</param>
    internal static async Task RunAsync(
        IObjectStore store,
        NodeKeyRing keys,
        Func<IReadOnlyList<ReadOnlyMemory<byte>>, CancellationToken, Task> rewrap,
        CancellationToken cancellation
    )
    {
        using var feed = new StoreFeed(store);
        while (true)
        {
            Follow(feed.View, keys);
            await RewrapAsync(keys.DataKeys, rewrap, cancellation);
            await feed.AdvanceAsync(cancellation);
        }
    }

    private static async Task RewrapAsync(
        DataKeyFile dataKeys,
        Func<IReadOnlyList<ReadOnlyMemory<byte>>, CancellationToken, Task> rewrap,
        CancellationToken cancellation
    )
    {
        // Also resumes after a crash: old keys are kept until all files use the first one.
        if (dataKeys.HasOldKeys)
        {
            var first = dataKeys.Use()[0];
            await rewrap([first], cancellation);
            dataKeys.ForgetOldKeys(first);
        }
    }

    /// <summary>Applies the lock state of one store view. Does nothing on a replica that has no cluster record yet.</summary>
    /// <exception cref="IOException">The change could not be saved durably. Retry it.</exception>
    internal static void Follow(StoreView view, NodeKeyRing keys)
    {
        if (view.Cluster is { } cluster)
        {
            keys.Follow(
                cluster.Lock is { } wanted
                    ? UnlockKey.TryParse(wanted.Key, out var key)
                        ? key
                        : throw new InvalidDataException("the cluster's unlock key is invalid")
                    : null
            );
        }
    }
}

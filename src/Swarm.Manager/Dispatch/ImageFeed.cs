using System.Collections.Immutable;
using Swarm.Manager.Inventory;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Keeps the list of images that no node may prune, for all sessions of a term. One loop updates it.</summary>
internal sealed class ImageFeed(StoreView start)
{
    /// <summary>The list. It keeps its instance while nothing changes.</summary>
    internal ImmutableArray<string> Current { get; private set; } = new DataInventory(start).ImagesOfNodes();

    /// <returns>Whether the list has changed.</returns>
    internal bool Update(StoreView view)
    {
        var next = new DataInventory(view).ImagesOfNodes();
        if (next.SequenceEqual(Current))
        {
            return false;
        }

        Current = next;
        return true;
    }
}

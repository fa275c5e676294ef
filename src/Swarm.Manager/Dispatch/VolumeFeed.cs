using System.Collections.Immutable;
using Swarm.Manager.Inventory;
using Swarm.Manager.Loops;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Keeps the list of volumes that no node may prune, for all sessions of a term. One loop updates it.</summary>
internal sealed class VolumeFeed(StoreView start)
{
    private VolumeInputs _inputs = VolumeInputs.Of(start);

    /// <summary>The list. It keeps its instance while nothing changes.</summary>
    internal ImmutableArray<UsedVolume> Current { get; private set; } = Departures.UsedVolumes(new DataInventory(start), start.Now);

    /// <returns>Whether the list has changed.</returns>
    internal bool Update(StoreView view)
    {
        // Whether a volume can leave a drained node also depends on the room that all other tasks take.
        var inputs = VolumeInputs.Of(view);
        if (inputs == _inputs && !view.Nodes.Any(node => NodeHealth.IsDrained(node) && Current.Any(volume => volume.NodeId == node.Id)))
        {
            return false;
        }

        _inputs = inputs;
        var next = Departures.UsedVolumes(new DataInventory(view), view.Now);
        var hasChanged = !next.SequenceEqual(Current);
        Current = hasChanged ? next : Current;
        return hasChanged;
    }
}

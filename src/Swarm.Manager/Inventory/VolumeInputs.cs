using Swarm.Manager.Volumes;
using Swarm.Manager.Volumes.Moves;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

/// <summary>The records on which the state of volumes depends. While they are equal, it need not be examined again.</summary>
internal sealed record VolumeInputs(object Cluster, object Nodes, object Volumes, object Users, object AtRisk, object Tasks)
{
    internal static VolumeInputs Of(StoreView view) =>
        new(
            view.Clusters,
            view.Nodes,
            view.Volumes,
            view.Services.In(DataInventory.WithVolumes).Version,
            view.Services.In(DataRisks.Candidates).Version,
            view.Tasks.In(VolumeMap.Mounters).Version
        );
}

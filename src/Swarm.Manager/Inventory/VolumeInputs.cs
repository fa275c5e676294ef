using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

/// <summary>The records on which the state of volumes depends. While they are equal, it need not be examined again.</summary>
/// <param name="Keepers">The versions of the services with anonymous volumes, of which their specs show nothing.</param>
internal sealed record VolumeInputs(object Cluster, object Nodes, object Volumes, object Users, object AtRisk, object Tasks, string Keepers)
{
    internal static VolumeInputs Of(StoreView view) =>
        new(
            view.Clusters,
            view.Nodes,
            view.Volumes,
            view.Services.In(DataInventory.WithVolumes).Version,
            view.Services.In(DataRisks.Candidates).Version,
            view.Tasks.In(VolumeMap.Mounters).Version,
            string.Join(',', new VolumeMap(view).Keepers.Select(service => service.Meta.Version))
        );
}

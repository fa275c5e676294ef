using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes;

/// <summary>Finds the data that the cluster cannot move, and that no record of a volume covers.</summary>
internal static class FixedData
{
    /// <summary>Returns that of a task, as its node has found it or is expected to.</summary>
    internal static IEnumerable<MountClass> Of(StoreView view, SwarmTask task)
    {
        var storage = StorageList.KnownOf(task);
        if (storage.Length == 0 || view.Services.Find(task.Run?.ServiceId ?? task.ServiceId) is not { } service)
        {
            return [];
        }

        return from pair in StorageList.Parse(task.Spec, storage)
            let found = MountClass.Of(service.Spec, pair.Mount).With(pair.Storage)
            where found.Place != MountPlace.Volume || (found.IsOwned && !MayMove(view, task, found))
            select found.Place == MountPlace.Volume ? found.With(Storage.Volume) : found;
    }

    /// <summary>A volume stays if its name depends on the node, or if another node has a device under that name.</summary>
    private static bool MayMove(StoreView view, SwarmTask task, MountClass volume)
    {
        var scope = NameScope.Of(task, volume.Source);
        return !scope.IsPerNode && new VolumeMap(view).Find(task, scope.Name) is not { IsUnbound: true };
    }
}

using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

/// <summary>The store's records of the builds that await their deployments.</summary>
internal static class HoldRecords
{
    /// <summary>How long even a full disk spares the managers' copy. Afterwards it is ordinary garbage, which lasts a day.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    internal static RegistryTag? Find(StoreView view, string digest) =>
        view.RegistryTags.Find(RegistryTag.IdOf(OwnRepositories.Holds, digest));

    internal static IEnumerable<RegistryTag> All(StoreView view) => view.RegistryTags.Where(tag => tag.Repository == OwnRepositories.Holds);

    internal static IEnumerable<string> HeldDigests(StoreView view) =>
        All(view).Where(hold => view.Now - hold.Meta.UpdatedAt < Lifetime).Select(hold => hold.Digest);
}

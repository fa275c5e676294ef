using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Images;

/// <summary>The store's records of the tags that were built, loaded or set on managers. The log gives them their order.</summary>
internal static class TagRecords
{
    /// <summary>A manager of 1.4 sets tags without a record, so beside it no record could be trusted. 1.6 deletes this gate.</summary>
    internal static bool AreKept(StoreView view) =>
        ClusterLevel.Of(view.Nodes.Where(node => node.Role == NodeRole.Manager)).ObstacleTo(Release.V1_5) is null;

    internal static RegistryTag? Find(StoreView view, string name) => view.RegistryTags.Find(New(name).Id);

    internal static RegistryTag New(string name) =>
        new()
        {
            Id = RegistryTag.IdOf(OwnRepositories.Tags, name),
            Repository = OwnRepositories.Tags,
            Name = name,
        };
}

using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;

namespace Swarm.Manager.Inventory;

/// <summary>The questions that a deployment asks before it changes a service.</summary>
public sealed partial class DataInventory
{
    /// <summary>Returns the nodes with the data of a mount's source, whether a service still needs it or not.</summary>
    public IEnumerable<string> HoldersOf(string source, Service user)
    {
        var names = ServiceNeeds.NamesOf(Map, user, source).ToList();
        var recorded = names.SelectMany(Map.Named).Where(volume => volume.HasData()).Select(volume => volume.NodeId).Distinct().ToList();
        var others =
            from node in view.Nodes
            where
                node.LocalVolumes.Any(volume => names.Contains(volume.Name))
                || node.BindData.Concat(node.SharedBinds)
                    .Any(key => Path.TrimEndingDirectorySeparator(BindHome.Parse(key).Source) == source)
            select node.Id;
        return recorded.Count > 0 ? recorded : others;
    }

    /// <summary>Describes data that cannot move, on a node that the new spec of a service excludes.</summary>
    /// <param name="before">Where the service could run before.</param>
    public IEnumerable<(string Source, string Description)> LeftBehindBy(Service service, Placement before)
    {
        var next = VolumeMap.Prototype(service, 1);
        var old = next with { Spec = next.Spec with { Placement = before } };
        if (BindHome.Of(view, old) is { IsUsed: true } bind && BindHome.Of(view, next) is not { IsUsed: true })
        {
            yield return (bind.Source, $"{bind.Source} on node {Map.NameOfNode(bind.Node.Id)}");
        }
    }
}

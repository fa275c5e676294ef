using Swarm.Store;

namespace Swarm.Manager.Features.Volumes;

/// <summary>The copies that the nodes have listed at one time.</summary>
public sealed class VolumeSurvey
{
    private readonly NodeCopies[] _nodes;

    internal VolumeSurvey(NodeCopies[] nodes) => _nodes = nodes;

    public static VolumeSurvey None { get; } = new([]);

    /// <summary>Combines them with the records. Also returns a sentence for each node that has not listed its copies.</summary>
    public (IReadOnlyList<VolumeStatus> Volumes, IReadOnlyList<string> Missing) ListIn(StoreView view)
    {
        var map = new VolumeMap(view);
        var missing = _nodes
            .Where(node => node.Error is not null)
            .Select(node => $"node {map.NameOfNode(node.NodeId)} did not list its volumes: {node.Error}");
        return (VolumeStatus.Of(map, _nodes), [.. missing]);
    }
}

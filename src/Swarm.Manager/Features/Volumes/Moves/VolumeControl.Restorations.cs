using System.Collections.Immutable;
using Swarm.Rpc.Volumes;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Describes a volume or a path of a node that is to get a backup. See <see cref="DataFill"/>.</summary>
public sealed record Restoration(string Name, Dictionary<string, string> Labels, string DataId, bool NeedsDevice, bool IsDryRun);

/// <summary>The request that restores data of which the cluster has no record.</summary>
public sealed partial class VolumeControl
{
    /// <inheritdoc cref="INodeVolumes.TryFillAsync"/>
    public async Task<bool> TryFillAsync(Restoration target, string node, Stream archive, CancellationToken cancellation)
    {
        var fill = new DataFill
        {
            Name = target.Name,
            Labels = target.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal),
            DataId = target.DataId,
            NeedsDevice = target.NeedsDevice,
            IsDryRun = target.IsDryRun,
        };
        var isFilled = false;
        await AskAsync(NodeOf(store.View, node).Id, async one => isFilled = await one.TryFillAsync(fill, archive, cancellation));
        return isFilled;
    }
}

namespace Swarm.Rpc.Volumes;

/// <summary>Returns the volumes of the node with this host:port and id.</summary>
public delegate INodeVolumes VolumeDialer(string address, string nodeId);

/// <summary>
/// What managers do with the volumes of one node. Every call can be repeated, and names the copy that it changes, so that a late
/// call of a former leader cannot harm a newer copy. All throw <see cref="RpcFault"/>.
/// </summary>
public interface INodeVolumes
{
    Task<CopyList> ListAsync(CopyQuery query, CancellationToken cancellation);

    /// <summary>Allows another node to read a volume for one copy.</summary>
    Task<OfferedVolume> OfferAsync(VolumeOffer offer, CancellationToken cancellation);

    /// <summary>
    /// Begins a pass that updates an incoming copy from its source, unless one is running. Returns when the pass has ended, or after
    /// a second. The pass continues without the caller.
    /// </summary>
    Task<PassProgress> PullAsync(VolumePull pull, CancellationToken cancellation);

    /// <summary>Like <see cref="PullAsync"/>, but a copy that is whole stays whole. Any other pass of these copies ends.</summary>
    Task<PassProgress> RefreshAsync(StandbyPass pass, CancellationToken cancellation);

    /// <summary>Makes a whole incoming copy from a tar archive. An archive without bytes gives an empty copy.</summary>
    Task ImportAsync(VolumeImport import, Stream archive, CancellationToken cancellation);

    /// <summary>Fills a volume or a path from a tar archive. Returns false, and changes nothing, if it has files.</summary>
    Task<bool> TryFillAsync(DataFill fill, Stream archive, CancellationToken cancellation);

    /// <summary>Writes a volume or a path as a tar archive. One that does not exist is <see cref="RpcStatus.NotFound"/>.</summary>
    Task ExportAsync(VolumeExport export, Stream archive, CancellationToken cancellation);

    Task ChangeAsync(CopyChange change, CancellationToken cancellation);
}

/// <summary>A node's own volumes, which it also sends to other nodes.</summary>
public interface IVolumeHost : INodeVolumes
{
    /// <summary>Reads what the caller has of an offered volume, and writes the differences.</summary>
    Task SendAsync(string callerNodeId, VolumePull pull, Stream manifest, Stream changes, CancellationToken cancellation);
}

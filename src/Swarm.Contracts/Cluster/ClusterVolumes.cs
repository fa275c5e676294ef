namespace Swarm.Api.Wire;

/// <summary>The response of GET /swarm/volumes: the named volumes of all nodes.</summary>
/// <param name="Missing">A sentence for each node that did not answer.</param>
public sealed record ClusterVolumeList(IReadOnlyList<ClusterVolume> Volumes, IReadOnlyList<string> Missing);

/// <summary>A copy of a volume on a node.</summary>
/// <param name="ID">Identifies the volume of a service, if this is its current copy. Otherwise empty.</param>
/// <param name="State">current, moving, switching, away, missing, unclear, standby, candidate, diverged, aside or local.</param>
/// <param name="Size">Bytes on disk, if they are known.</param>
/// <param name="Users">The slots, as SERVICE.SLOT.</param>
/// <param name="Note">The progress of a move, or what is wrong. Otherwise empty.</param>
/// <param name="Error">Why the last move failed. Otherwise empty.</param>
/// <param name="Mountpoint">The directory on the node, if the node has answered.</param>
public sealed record ClusterVolume(
    string ID,
    string Name,
    string NodeID,
    string Node,
    string State,
    long? Size,
    IReadOnlyList<string> Users,
    string Note,
    string Error,
    string? Mountpoint,
    Dictionary<string, string>? Labels
)
{
    /// <summary>Identifies the copy, if it belongs to the volume of a service.</summary>
    public string? CopyID { get; init; }

    /// <summary>Is the same in all copies and backups of the same data.</summary>
    public string? DataID { get; init; }

    /// <summary>Grows whenever another copy becomes the current one.</summary>
    public long Generation { get; init; }

    /// <summary>When a file was last written, if the copy has been measured.</summary>
    public DateTimeOffset? ModifiedAt { get; init; }

    /// <summary>The standby of this volume, if it has a whole one, has every write from before this time.</summary>
    public DateTimeOffset? TakenAt { get; init; }

    /// <summary>For how long the last pass of that standby froze the containers, at most.</summary>
    public double? FreezeSeconds { get; init; }

    /// <summary>
    /// Where the last requested move or replacement has arrived, if it has. The volume may have followed its tasks since.
    /// </summary>
    public string? ArrivalNodeID { get; init; }

    /// <summary>Whether the volume mounts a device or a file server.</summary>
    public bool HasDriverOptions { get; init; }
}

/// <summary>A move or a replacement that has begun. GET /swarm/volumes/{ID} shows how it goes on.</summary>
/// <param name="NodeID">The node that will have the data.</param>
public sealed record ClusterVolumeChange(string ID, string NodeID);

/// <param name="Policy">What a task does while the node with its data is away: wait or failover.</param>
public sealed record VolumePolicy(string Policy);

namespace Swarm.Api.Wire;

/// <summary>The response of GET /swarm/volumes: the named volumes of all nodes.</summary>
/// <param name="Missing">A sentence for each node that did not answer.</param>
public sealed record ClusterVolumeList(IReadOnlyList<ClusterVolume> Volumes, IReadOnlyList<string> Missing);

/// <summary>A copy of a volume on a node.</summary>
/// <param name="ID">Identifies the volume of a service, if this is its current copy. Otherwise empty.</param>
/// <param name="State">current, moving, switching, away, diverged, aside or local.</param>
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
);

/// <summary>A move or a replacement that has begun. GET /swarm/volumes/{ID} shows how it goes on.</summary>
/// <param name="NodeID">The node that will have the data.</param>
public sealed record ClusterVolumeChange(string ID, string NodeID);

/// <param name="Policy">What a task does while the node with its data is away: wait or failover.</param>
public sealed record VolumePolicy(string Policy);

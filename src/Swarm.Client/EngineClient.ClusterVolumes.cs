using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>The volumes of services. These calls need a manager.</summary>
public sealed partial class EngineClient
{
    /// <param name="withSizes">Whether the nodes measure their volumes now.</param>
    public Task<ClusterVolumeList> ClusterVolumesAsync(
        bool withSizes,
        CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    ) => GetAsync<ClusterVolumeList>("/swarm/volumes" + new QueryString().Add("size", withSizes).Filters(filters), cancellation);

    /// <summary>Returns what the store says about the current copy of a service's volume.</summary>
    public Task<ClusterVolume> ClusterVolumeAsync(string volume, CancellationToken cancellation) =>
        GetAsync<ClusterVolume>($"/swarm/volumes/{ApiPath.Segment(volume)}", cancellation);

    /// <summary>Begins to move a volume and its tasks to a node.</summary>
    public Task<ClusterVolumeChange> MoveVolumeAsync(string volume, string node, CancellationToken cancellation) =>
        PostAsync<ClusterVolumeChange>(VolumeAction(volume, "move", node), null, cancellation);

    /// <summary>Begins to switch a volume to a copy on a node that has diverged or was set aside.</summary>
    public Task<ClusterVolumeChange> AdoptVolumeCopyAsync(string volume, string node, CancellationToken cancellation) =>
        AdoptVolumeCopyAsync(volume, node, copy: "", cancellation);

    /// <inheritdoc cref="AdoptVolumeCopyAsync(string, string, CancellationToken)"/>
    /// <param name="copy">The start of the copy's id.</param>
    public Task<ClusterVolumeChange> AdoptVolumeCopyAsync(string volume, string node, string copy, CancellationToken cancellation) =>
        PostAsync<ClusterVolumeChange>(VolumeAction(volume, "adopt", node, new QueryString().Add("copy", copy)), null, cancellation);

    /// <summary>Begins to switch a volume whose data is lost, and the other volumes of its tasks, to their standby copies.</summary>
    public Task<ClusterVolumeChange> PromoteVolumeStandbyAsync(string volume, CancellationToken cancellation) =>
        PostAsync<ClusterVolumeChange>(VolumeAction(volume, "promote", node: ""), null, cancellation);

    /// <summary>Begins to switch a volume whose node is away to an empty copy.</summary>
    /// <param name="node">Empty to let the manager choose.</param>
    public Task<ClusterVolumeChange> ResetVolumeAsync(string volume, string node, CancellationToken cancellation) =>
        PostAsync<ClusterVolumeChange>(VolumeAction(volume, "reset", node), null, cancellation);

    /// <summary>Uploads a tar archive as a new copy of a volume, and begins to switch to it.</summary>
    /// <param name="node">Empty to let the manager choose.</param>
    public Task<ClusterVolumeChange> ReplaceVolumeAsync(string volume, string node, Stream archive, CancellationToken cancellation) =>
        ReplaceVolumeAsync(volume, node, archive, new QueryString(), cancellation);

    public Task<ClusterVolumeChange> ReplaceVolumeAsync(
        string volume,
        string node,
        Stream archive,
        QueryString options,
        CancellationToken cancellation
    ) => PostAsync<ClusterVolumeChange>(VolumeAction(volume, "replace", node, options), new StreamContent(archive), cancellation);

    /// <summary>Deletes the copies of a volume on a node that have diverged or were set aside.</summary>
    public Task DiscardVolumeCopiesAsync(string volume, string node, CancellationToken cancellation) =>
        DiscardVolumeCopiesAsync(volume, node, copy: "", force: false, cancellation);

    /// <inheritdoc cref="DiscardVolumeCopiesAsync(string, string, CancellationToken)"/>
    /// <param name="copy">The start of the id of one copy, or empty for all.</param>
    /// <param name="force">Whether copies are deleted that may be the last with their data.</param>
    public Task DiscardVolumeCopiesAsync(string volume, string node, string copy, bool force, CancellationToken cancellation) =>
        PerformAsync(
            HttpMethod.Post,
            VolumeAction(volume, "discard", node, new QueryString().Add("copy", copy).Add("force", force)),
            null,
            cancellation
        );

    public Task<VolumePolicy> VolumePolicyAsync(CancellationToken cancellation) =>
        GetAsync<VolumePolicy>("/swarm/volume-policy", cancellation);

    public Task SetVolumePolicyAsync(VolumePolicy policy, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/volume-policy", Json(policy), cancellation);

    private static string VolumeAction(string volume, string action, string node, QueryString? options = null) =>
        $"/swarm/volumes/{ApiPath.Segment(volume)}/{action}{(options ?? new QueryString()).Add("node", node)}";
}

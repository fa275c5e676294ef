using Swarm.Engine.Volumes;

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    public async Task<IReadOnlyList<VolumeView>> VolumesAsync(CancellationToken cancellation, params KeyValuePair<string, string>[] filters)
    {
        var list = await GetAsync<VolumeList>("/volumes" + new QueryString().Filters(filters), cancellation);
        return list.Volumes ?? [];
    }

    /// <summary>Creates a volume, or returns the one that has the name.</summary>
    public Task<VolumeView> CreateVolumeAsync(VolumeCreateRequest request, CancellationToken cancellation) =>
        PostAsync<VolumeView>("/volumes/create", Json(request), cancellation);

    /// <param name="force">Whether a missing volume counts as removed.</param>
    public Task RemoveVolumeAsync(string volume, bool force, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Delete, $"/volumes/{ApiPath.Segment(volume)}{new QueryString().Add("force", force)}", null, cancellation);

    public Task<VolumesPruned> PruneVolumesAsync(CancellationToken cancellation, params KeyValuePair<string, string>[] filters) =>
        PostAsync<VolumesPruned>("/volumes/prune" + new QueryString().Filters(filters), null, cancellation);
}

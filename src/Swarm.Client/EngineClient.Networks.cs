using Swarm.Api.Wire;

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    public Task<IReadOnlyList<NetworkResource>> NetworksAsync(
        CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    ) => GetAsync<IReadOnlyList<NetworkResource>>("/networks" + new QueryString().Filters(filters), cancellation);

    /// <param name="scope">Looks only at networks of this scope: swarm or local.</param>
    public Task<NetworkResource> NetworkAsync(string network, string? scope, CancellationToken cancellation) =>
        GetAsync<NetworkResource>(NetworkPath(network) + new QueryString().Add("scope", scope), cancellation);

    /// <returns>The network's id.</returns>
    public async Task<string> CreateNetworkAsync(NetworkCreateRequest request, CancellationToken cancellation) =>
        (await CreateNetworkWithWarningAsync(request, cancellation)).Id;

    public Task<NetworkCreated> CreateNetworkWithWarningAsync(NetworkCreateRequest request, CancellationToken cancellation) =>
        PostAsync<NetworkCreated>("/networks/create", Json(request), cancellation);

    public Task ConnectNetworkAsync(string network, NetworkConnectRequest request, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, $"{NetworkPath(network)}/connect", Json(request), cancellation);

    public Task DisconnectNetworkAsync(string network, NetworkDisconnectRequest request, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, $"{NetworkPath(network)}/disconnect", Json(request), cancellation);

    public Task RemoveNetworkAsync(string network, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Delete, NetworkPath(network), null, cancellation);

    public Task<NetworksPruned> PruneNetworksAsync(CancellationToken cancellation, params KeyValuePair<string, string>[] filters) =>
        PostAsync<NetworksPruned>("/networks/prune" + new QueryString().Filters(filters), null, cancellation);

    private static string NetworkPath(string network) => "/networks/" + ApiPath.Segment(network);
}

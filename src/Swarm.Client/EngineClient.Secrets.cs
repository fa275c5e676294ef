namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    public Task<IReadOnlyList<Wire.SecretInspect>> SecretsAsync(
        CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    ) => GetAsync("/secrets" + new QueryString().Filters(filters), Wire.SwarmJson.Default.IReadOnlyListSecretInspect, cancellation);

    /// <returns>The secret's id.</returns>
    public async Task<string> CreateSecretAsync(Wire.SecretSpec spec, CancellationToken cancellation) =>
        (
            await CallAsync(
                HttpMethod.Post,
                "/secrets/create",
                Json(spec, Wire.SwarmJson.Default.SecretSpec),
                Wire.SwarmJson.Default.IDResponse,
                cancellation
            )
        ).ID;

    public Task RemoveSecretAsync(string secret, CancellationToken cancellation) => RemoveSecretAsync(secret, force: false, cancellation);

    public Task RemoveSecretAsync(string secret, bool force, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Delete, "/secrets/" + ApiPath.Segment(secret) + new QueryString().Add("force", force), null, cancellation);

    public Task<IReadOnlyList<Wire.ConfigInspect>> ConfigsAsync(
        CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    ) => GetAsync("/configs" + new QueryString().Filters(filters), Wire.SwarmJson.Default.IReadOnlyListConfigInspect, cancellation);

    /// <returns>The config's id.</returns>
    public async Task<string> CreateConfigAsync(Wire.ConfigSpec spec, CancellationToken cancellation) =>
        (
            await CallAsync(
                HttpMethod.Post,
                "/configs/create",
                Json(spec, Wire.SwarmJson.Default.ConfigSpec),
                Wire.SwarmJson.Default.IDResponse,
                cancellation
            )
        ).ID;

    public Task RemoveConfigAsync(string config, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Delete, "/configs/" + ApiPath.Segment(config), null, cancellation);
}

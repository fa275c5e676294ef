namespace Swarm.Api.Client;

/// <summary>Manages the managers' web page.</summary>
public sealed partial class EngineClient
{
    /// <summary>Switches the page on, and returns a login code that is valid for five minutes.</summary>
    public Task<Wire.UiLogin> EnableUiAsync(Wire.UiSpec spec, CancellationToken cancellation) =>
        CallAsync(HttpMethod.Post, "/ui/enable", Json(spec, Wire.SwarmJson.Default.UiSpec), Wire.SwarmJson.Default.UiLogin, cancellation);

    /// <summary>Switches the page off, and ends all sessions.</summary>
    public Task DisableUiAsync(CancellationToken cancellation) => PerformAsync(HttpMethod.Post, "/ui/disable", null, cancellation);
}

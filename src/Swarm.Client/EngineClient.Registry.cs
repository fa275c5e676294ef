namespace Swarm.Api.Client;

/// <summary>Manages the cluster's registry.</summary>
public sealed partial class EngineClient
{
    /// <summary>Returns the settings, users and repositories.</summary>
    public Task<Wire.RegistryInfo> RegistryAsync(CancellationToken cancellation) =>
        GetAsync("/registry", Wire.SwarmJson.Default.RegistryInfo, cancellation);

    /// <summary>Enables the registry, or changes its settings.</summary>
    public Task EnableRegistryAsync(Wire.RegistrySpec spec, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/registry/enable", Json(spec, Wire.SwarmJson.Default.RegistrySpec), cancellation);

    /// <summary>Stops serving the registry. Its content and users are kept.</summary>
    public Task DisableRegistryAsync(CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/registry/disable", null, cancellation);

    /// <summary>Creates a user, or changes the password of an existing one.</summary>
    public Task SetRegistryUserAsync(string name, Wire.RegistryPassword password, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Put, UserPath(name), Json(password, Wire.SwarmJson.Default.RegistryPassword), cancellation);

    public Task RemoveRegistryUserAsync(string name, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Delete, UserPath(name), null, cancellation);

    /// <param name="user">The user, or "anonymous" for clients that do not log in.</param>
    public Task GrantRegistryAccessAsync(string user, Wire.RegistryGrant grant, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, UserPath(user) + "/grants", Json(grant, Wire.SwarmJson.Default.RegistryGrant), cancellation);

    public Task RevokeRegistryAccessAsync(string user, string repositories, CancellationToken cancellation) =>
        PerformAsync(
            HttpMethod.Delete,
            UserPath(user) + "/grants" + new QueryString().Add("repositories", repositories),
            null,
            cancellation
        );

    /// <summary>Deletes a tag, or a manifest with all its tags.</summary>
    /// <param name="reference">A tag or a digest.</param>
    public Task DeleteFromRegistryAsync(string repository, string reference, CancellationToken cancellation) =>
        PerformAsync(
            HttpMethod.Delete,
            "/registry/manifests" + new QueryString().Add("repository", repository).Add("reference", reference),
            null,
            cancellation
        );

    private static string UserPath(string name) => "/registry/users/" + ApiPath.Segment(name);
}

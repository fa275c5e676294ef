namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    /// <summary>Returns the revisions of a service, oldest first.</summary>
    public Task<IReadOnlyList<Wire.ServiceRevision>> ServiceHistoryAsync(string service, CancellationToken cancellation) =>
        GetAsync($"/services/{ApiPath.Segment(service)}/history", Wire.SwarmJson.Default.IReadOnlyListServiceRevision, cancellation);

    /// <summary>Returns a service to a revision of its history, unless its spec has changed since it was read.</summary>
    public Task RollbackServiceToAsync(Wire.Service read, int revision, CancellationToken cancellation) =>
        WhileSpecStaysAsync(
            read,
            version => PostToServiceAsync(read, $"rollback?revision={revision}&version={version}", cancellation),
            cancellation
        );

    /// <summary>Lets the update of a service go beyond its canaries, unless its spec has changed since it was read.</summary>
    public Task PromoteServiceAsync(Wire.Service read, CancellationToken cancellation) =>
        WhileSpecStaysAsync(read, version => PostToServiceAsync(read, $"promote?version={version}", cancellation), cancellation);

    private Task<Wire.ServiceUpdateResponse> PostToServiceAsync(Wire.Service service, string action, CancellationToken cancellation) =>
        CallAsync(
            HttpMethod.Post,
            $"/services/{ApiPath.Segment(service.ID)}/{action}",
            null,
            Wire.SwarmJson.Default.ServiceUpdateResponse,
            cancellation
        );
}

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    /// <summary>Returns the revisions of a service, oldest first.</summary>
    public Task<IReadOnlyList<Wire.ServiceRevision>> ServiceHistoryAsync(string service, CancellationToken cancellation) =>
        GetAsync($"/services/{ApiPath.Segment(service)}/history", Wire.SwarmJson.Default.IReadOnlyListServiceRevision, cancellation);

    /// <summary>Returns what a rollback would change, and changes nothing.</summary>
    /// <param name="revision">A number of the service's history, or <c>null</c> to undo the last change.</param>
    public Task<Wire.ServiceRollbackPlan> PlanServiceRollbackAsync(string service, int? revision, CancellationToken cancellation) =>
        GetAsync(
            $"/services/{ApiPath.Segment(service)}/rollback{(revision is null ? "" : $"?revision={revision}")}",
            Wire.SwarmJson.Default.ServiceRollbackPlan,
            cancellation
        );

    /// <summary>Returns a service to a revision of its history, unless its spec has changed since it was read.</summary>
    public Task RollbackServiceToAsync(Wire.Service read, int revision, CancellationToken cancellation) =>
        RollbackServiceAsync(read, revision, cancellation);

    /// <summary>Rolls a service back, unless its spec has changed since it was read.</summary>
    /// <param name="revision">A number of the service's history, or <c>null</c> to undo the last change.</param>
    public Task<Wire.ServiceUpdateResponse> RollbackServiceAsync(Wire.Service read, int? revision, CancellationToken cancellation) =>
        WhileSpecStaysAsync(
            read,
            version =>
                revision is null
                    ? UndoLastChangeAsync(read, version, cancellation)
                    : PostToServiceAsync(read, $"rollback?revision={revision}&version={version}", cancellation),
            cancellation
        );

    /// <summary>Undoes the last request, even if that has changed nothing, as Docker's client does.</summary>
    public Task<Wire.ServiceUpdateResponse> UndoLastRequestAsync(Wire.Service read, CancellationToken cancellation) =>
        WhileSpecStaysAsync(read, version => RollbackServiceAsync(read.ID, version, read.Spec!, cancellation), cancellation);

    /// <summary>Lets the update of a service go beyond its canaries, unless its spec has changed since it was read.</summary>
    public Task PromoteServiceAsync(Wire.Service read, CancellationToken cancellation) =>
        WhileSpecStaysAsync(read, version => PostToServiceAsync(read, $"promote?version={version}", cancellation), cancellation);

    /// <summary>Uses Docker's route, because other engines have no other.</summary>
    private Task<Wire.ServiceUpdateResponse> UndoLastChangeAsync(Wire.Service read, ulong version, CancellationToken cancellation) =>
        CallAsync(
            HttpMethod.Post,
            $"/services/{ApiPath.Segment(read.ID)}/update?version={version}&rollback=previous&lastChange=1",
            Json(read.Spec!, Wire.SwarmJson.Default.ServiceSpec),
            Wire.SwarmJson.Default.ServiceUpdateResponse,
            cancellation
        );

    private Task<Wire.ServiceUpdateResponse> PostToServiceAsync(Wire.Service service, string action, CancellationToken cancellation) =>
        CallAsync(
            HttpMethod.Post,
            $"/services/{ApiPath.Segment(service.ID)}/{action}",
            null,
            Wire.SwarmJson.Default.ServiceUpdateResponse,
            cancellation
        );
}

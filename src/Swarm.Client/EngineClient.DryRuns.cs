using System.Net;
using Swarm.Api.Wire;

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    private const string DryRunPath = "/swarm/dry-run";

    /// <summary>Returns what requests would do to the tasks, and changes nothing.</summary>
    /// <param name="registryAuth">The X-Registry-Auth value that the requests for services would have.</param>
    /// <exception cref="EngineClientException">The first refusal that the requests would get, or 501 if the engine cannot say.</exception>
    public async Task<DryRunResult> DryRunAsync(DryRunRequest request, CancellationToken cancellation, string? registryAuth = null)
    {
        try
        {
            return await SendDryRunAsync(request, registryAuth, cancellation);
        }
        catch (EngineClientException error) when (error.Status == HttpStatusCode.NotFound)
        {
            await RequireDryRunsAsync(cancellation);
            throw;
        }
    }

    /// <summary>A missing object has the same status as a missing route, but an empty request names no object.</summary>
    private async Task RequireDryRunsAsync(CancellationToken cancellation)
    {
        try
        {
            await SendDryRunAsync(new DryRunRequest(), registryAuth: null, cancellation);
        }
        catch (EngineClientException error) when (error.Status == HttpStatusCode.NotFound)
        {
            throw new EngineClientException(
                HttpStatusCode.NotImplemented,
                "this engine cannot do a dry run, and nothing was changed: use a manager of Swarm 1.5 or later"
            );
        }
    }

    private Task<DryRunResult> SendDryRunAsync(DryRunRequest request, string? registryAuth, CancellationToken cancellation) =>
        CallAsync(
            HttpMethod.Post,
            DryRunPath,
            Json(request, DryRunJson.Default.DryRunRequest),
            DryRunJson.Default.DryRunResult,
            cancellation,
            registryAuth
        );
}

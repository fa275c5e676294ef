using System.Net;
using Swarm.Api.Wire;

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    /// <summary>Returns why each task of a service is on its node, or has none.</summary>
    /// <exception cref="EngineClientException">404 if there is no such service, or 501 if the engine cannot say.</exception>
    public async Task<IReadOnlyList<TaskExplanation>> ExplainServiceAsync(string service, CancellationToken cancellation)
    {
        try
        {
            var path = $"/services/{ApiPath.Segment(service)}/why";
            return await GetAsync(path, ExplanationJson.Default.IReadOnlyListTaskExplanation, cancellation);
        }
        catch (EngineClientException error) when (error.Status == HttpStatusCode.NotFound)
        {
            // A missing route has the same status as a missing service, for which this call throws.
            await ServiceAsync(service, cancellation);
            throw new EngineClientException(
                HttpStatusCode.NotImplemented,
                "this engine cannot say why tasks are where they are: use a manager of Swarm 1.5 or later"
            );
        }
    }
}

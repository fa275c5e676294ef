using System.Net;
using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>Records and follows the deployments of a stack.</summary>
public sealed partial class EngineClient
{
    /// <summary>Returns <c>null</c> if the engine has no deployments, or if an authorization plugin does not know their routes.</summary>
    public async Task<DeploymentHistory?> TryDeploymentsAsync(string stack, CancellationToken cancellation)
    {
        try
        {
            return await GetAsync(DeploymentsPath(stack), DeploymentJson.Default.DeploymentHistory, cancellation);
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            return null;
        }
    }

    public Task<DeploymentInfo> DeploymentAsync(string stack, int number, CancellationToken cancellation) =>
        GetAsync($"{DeploymentsPath(stack)}/{number}", DeploymentJson.Default.DeploymentInfo, cancellation);

    /// <summary>Returns the last lines of a job that has failed, without the values of its secrets.</summary>
    public Task<string[]> FailedOutputAsync(string stack, int number, string job, CancellationToken cancellation) =>
        GetAsync(
            $"{DeploymentsPath(stack)}/{number}/output{new QueryString().Add("job", job)}",
            DeploymentJson.Default.StringArray,
            cancellation
        );

    public Task<DeployResponse> DeployAsync(string stack, DeployRequest request, CancellationToken cancellation) =>
        CallAsync(
            HttpMethod.Post,
            DeploymentsPath(stack),
            Json(request, DeploymentJson.Default.DeployRequest),
            DeploymentJson.Default.DeployResponse,
            cancellation
        );

    public Task<DeployResponse> RollBackStackAsync(string stack, StackRollbackRequest request, CancellationToken cancellation) =>
        CallAsync(
            HttpMethod.Post,
            $"/swarm/stacks/{ApiPath.Segment(stack)}/rollback",
            Json(request, DeploymentJson.Default.StackRollbackRequest),
            DeploymentJson.Default.DeployResponse,
            cancellation
        );

    private static string DeploymentsPath(string stack) => $"/swarm/stacks/{ApiPath.Segment(stack)}/deployments";
}

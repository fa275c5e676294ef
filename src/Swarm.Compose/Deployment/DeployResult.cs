using Swarm.Api.Client;
using Swarm.Api.Wire;

namespace Swarm.Compose.Deployment;

/// <summary>What <see cref="StackDeployment"/> has set in motion.</summary>
/// <param name="Recorded">The deployment that the managers carry out, or <c>null</c> if nothing changes or it was Docker's way.</param>
/// <param name="Before">The stack's services as they were just before.</param>
/// <param name="Ids">Those of the deployed services, unless <paramref name="Recorded"/> has them.</param>
public sealed record DeployResult(DeploymentInfo? Recorded, IReadOnlyList<Service> Before, IReadOnlyList<string> Ids)
{
    /// <summary>Whether the managers have found that nothing changes.</summary>
    public bool IsUnchanged { get; init; }

    internal StackPlan? Plan { get; init; }

    /// <summary>Asks the nodes whether a write has kept the deployment's edits from arriving.</summary>
    /// <exception cref="ComposeException">It has.</exception>
    public async Task VerifyAsync(EngineClient client, CancellationToken cancellation)
    {
        if (Plan is { Project: { } project } plan)
        {
            StackPlan.Refuse([.. await project.UndeliveredAsync(client, plan.Secrets.Versions, cancellation)]);
        }
    }
}

using Swarm.Model;

namespace Swarm.Manager.Migrations;

/// <summary>Reads the steps of deployments that a leader before 1.5 has written.</summary>
public static class OlderSteps
{
    /// <summary>Such a leader has recorded only the text for which a step waits.</summary>
    public static DeploymentStep Adopted(DeploymentStep step) =>
        step is { State: StepState.Waiting, Text.Length: > 0 } ? step with { IsBlocked = true } : step;
}

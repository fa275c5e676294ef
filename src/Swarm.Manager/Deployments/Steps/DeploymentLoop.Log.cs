using Microsoft.Extensions.Logging;
using Swarm.Model;

namespace Swarm.Manager.Deployments.Steps;

internal sealed partial class DeploymentLoop
{
    [LoggerMessage(4210, LogLevel.Debug, "Deployment {Number} of stack {Stack}: {Service} was {State}: {Event}")]
    private partial void LogTransition(string stack, int number, string service, StepState state, StepEvent @event);
}

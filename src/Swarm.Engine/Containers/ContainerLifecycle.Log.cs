using Microsoft.Extensions.Logging;

namespace Swarm.Engine.Containers;

public sealed partial class ContainerLifecycle
{
    [LoggerMessage(4004, LogLevel.Information, "Container {Container} did not stop within {Grace}; killing it")]
    private partial void GraceOver(string container, TimeSpan grace);

    [LoggerMessage(4005, LogLevel.Debug, "Container {Container} ended before signal {Signal} was delivered")]
    private partial void SignalAfterEnd(string container, int signal);

    [LoggerMessage(4017, LogLevel.Warning, "Could not stop container {Container} for the shutdown: {Reason}")]
    private partial void NotStopped(string container, string reason);
}

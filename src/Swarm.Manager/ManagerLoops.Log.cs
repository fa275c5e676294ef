using Microsoft.Extensions.Logging;

namespace Swarm.Manager;

public sealed partial class ManagerLoops
{
    [LoggerMessage(4201, LogLevel.Information, "This node is the leader in term {Term}; starting the control loops")]
    private partial void LogStarting(long term);

    [LoggerMessage(4202, LogLevel.Information, "This node is no longer the leader (term {Term}); stopping the control loops")]
    private partial void LogStopping(long term);
}

using Microsoft.Extensions.Logging;

namespace Swarm.Agent;

internal sealed partial class TaskWorker
{
    [LoggerMessage(5001, LogLevel.Information, "Task {TaskId} failed")]
    private partial void LogFailed(string taskId, Exception error);

    [LoggerMessage(5002, LogLevel.Warning, "Could not {What} task {TaskId}; retrying")]
    private partial void LogRetrying(string what, string taskId, Exception error);

    [LoggerMessage(5003, LogLevel.Information, "No leader has withdrawn the unhealthy task {TaskId}; stopping it anyway")]
    private partial void LogNotWithdrawn(string taskId);
}

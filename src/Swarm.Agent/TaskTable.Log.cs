using Microsoft.Extensions.Logging;

namespace Swarm.Agent;

internal sealed partial class TaskTable
{
    [LoggerMessage(5011, LogLevel.Error, "The worker of task {TaskId} failed; it resumes when the daemon restarts")]
    private partial void LogWorkerFailed(string taskId, Exception error);

    [LoggerMessage(5013, LogLevel.Warning, "Rejecting new assignments because they cannot be stored: {Reason}")]
    private partial void LogNotStored(string reason);

    [LoggerMessage(5014, LogLevel.Warning, "Leaving the swarm although these tasks could not be removed: {TaskIds}")]
    private partial void LogNotRemoved(string taskIds);

    [LoggerMessage(5012, LogLevel.Warning, "Removing task {TaskId}, which is unknown to the managers")]
    private partial void LogUnknown(string taskId);
}

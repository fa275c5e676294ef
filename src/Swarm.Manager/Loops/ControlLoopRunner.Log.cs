using Microsoft.Extensions.Logging;
using Swarm.Store;

namespace Swarm.Manager.Loops;

internal sealed partial class ControlLoopRunner
{
    [LoggerMessage(4001, LogLevel.Debug, "The {Loop} fell behind the store; it continues from a new view")]
    private partial void LogLagged(string loop);

    [LoggerMessage(4003, LogLevel.Debug, "A decision of the {Loop} was not committed: {Status} {ObjectId}")]
    private partial void LogRefused(string loop, CommitStatus status, string? objectId);
}

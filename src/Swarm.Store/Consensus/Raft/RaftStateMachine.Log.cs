using Microsoft.Extensions.Logging;

namespace Swarm.Store.Consensus.Raft;

internal sealed partial class RaftStateMachine
{
    [LoggerMessage(2001, LogLevel.Debug, "wrote snapshot at index {Index} ({Bytes} bytes)")]
    private partial void LogSnapshotWritten(long index, long bytes);

    [LoggerMessage(2002, LogLevel.Error, "failed to write snapshot at index {Index}: {Reason}")]
    private partial void LogSnapshotFailed(long index, string reason);

    [LoggerMessage(2003, LogLevel.Information, "installed the leader's snapshot at index {Index} ({Bytes} bytes)")]
    private partial void LogSnapshotInstalled(long index, long bytes);
}

using Microsoft.Extensions.Logging;

namespace Swarm.Store.Consensus.Raft;

public sealed partial class RaftConsensus
{
    [LoggerMessage(2010, LogLevel.Information, "started Raft on node {NodeId}: term {Term}, commit index {Index}, {Members} members")]
    private partial void LogStarted(string nodeId, long term, long index, int members);

    [LoggerMessage(
        2014,
        LogLevel.Debug,
        "leadership ended while the entry at index {Index} of term {Term} was in flight (index 0: not appended)"
    )]
    private partial void LogProposalInterrupted(long index, long term);

    [LoggerMessage(2015, LogLevel.Warning, "could not determine whether the entry at index {Index} of term {Term} was committed")]
    private partial void LogProposalUnknown(long index, long term);

    [LoggerMessage(2017, LogLevel.Critical, "Raft failed on this node and has stopped")]
    private partial void LogLoopFailed(Exception e);

    [LoggerMessage(
        2018,
        LogLevel.Warning,
        "recovered from a lost quorum: {NodeId} is now the only manager, with all entries up to {Index}"
    )]
    private partial void LogRecovered(string nodeId, long index);

    [LoggerMessage(
        2019,
        LogLevel.Information,
        "changed the election timeout to {Lower:0}-{Upper:0} ms for a round trip or a sync of {RoundTrip:0} ms"
    )]
    private partial void LogLimits(double roundTrip, double lower, double upper);

    [LoggerMessage(2016, LogLevel.Warning, "rejected an invalid message from {Caller}: {Reason}")]
    private partial void LogRefused(string caller, string reason);
}

using DotNext.Net.Cluster.Consensus.Raft;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests.Histories;

/// <summary>A request between two managers.</summary>
internal sealed record Message(string From, string To, ReadOnlyMemory<byte> Bytes)
{
    internal RaftKind Kind => (RaftKind)Bytes.Span[0];

    internal long Term => Bytes.Length > 1 ? new WireReader(Bytes[1..]).Number() : 0;

    /// <summary>Whether it only measures the round trip.</summary>
    internal bool IsMeasurement => Kind == RaftKind.PreVote && Term == 0;

    internal IReadOnlyList<CoreEntry> Entries => Kind == RaftKind.Append ? ReadAppend().Entries : [];

    internal bool EndsSnapshot => Kind == RaftKind.SnapshotChunk && ReadChunk() is { Index: > 0, IsLast: true };

    /// <summary>
    /// Whether it brings its receiver something that the others have committed without it, and begins in an earlier term.
    /// </summary>
    internal bool CatchesUp =>
        EndsSnapshot
        || (
            Kind == RaftKind.Append
            && ReadAppend() is { Entries.Count: > 0 } append
            && append.PreviousTerm < Term
            && append.PreviousIndex < append.CommitIndex
        );

    /// <summary>Returns whether this reply to a request for a vote grants it.</summary>
    internal static bool Grants(ReadOnlyMemory<byte> reply) => reply.Span[sizeof(long)] == 1;

    /// <summary>Returns whether this reply to an append or a snapshot accepts it.</summary>
    internal static bool Accepts(ReadOnlyMemory<byte> reply) => (HeartbeatResult)reply.Span[sizeof(long)] != HeartbeatResult.Rejected;

    internal string Describe(ReadOnlyMemory<byte> reply)
    {
        var reader = new WireReader(reply);
        return Kind switch
        {
            RaftKind.Append => $"term {reader.Number()}, {(HeartbeatResult)reader.Byte()} at {reader.Number()}",
            RaftKind.SnapshotChunk => $"term {reader.Number()}, {(HeartbeatResult)reader.Byte()}",
            RaftKind.PreVote => $"term {reader.Number()}, {(PreVoteResult)reader.Byte()}",
            RaftKind.Vote => $"term {reader.Number()}, {(Grants(reply) ? "granted" : "refused")}",
            _ => reader.Byte() == 1 ? $"index {reader.Number()}" : "refused",
        };
    }

    public override string ToString()
    {
        var reader = new WireReader(Bytes[1..]);
        var content = Kind switch
        {
            RaftKind.Append when ReadAppend() is var append =>
                $"append in term {Term}: {Entries.Count} after {append.PreviousIndex}/{append.PreviousTerm}, commit {append.CommitIndex}",
            RaftKind.SnapshotChunk when ReadChunk() is var chunk =>
                $"snapshot in term {Term}: {chunk.Index}/{chunk.SnapshotTerm} from byte {chunk.Offset}, members of {chunk.MembersIndex}",
            RaftKind.Vote or RaftKind.PreVote => $"{Kind} in term {reader.Number()}: log ends at {reader.Number()}/{reader.Number()}",
            _ => $"{Kind}",
        };
        return $"{From} > {To} {content}";
    }

    private SnapshotChunk ReadChunk()
    {
        var reader = new WireReader(Bytes[1..]);
        return SnapshotChunk.Read(ref reader);
    }

    internal AppendRequest ReadAppend()
    {
        var reader = new WireReader(Bytes[1..]);
        return AppendRequest.Read(ref reader);
    }
}

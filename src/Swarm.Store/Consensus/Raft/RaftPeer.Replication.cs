using DotNext.IO;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Sends entries and snapshots. The core gives a new member its vote at the first result "with leader term", however much was committed
/// meanwhile. So only a round that leaves the member current has that result.
/// </summary>
internal sealed partial class RaftPeer
{
    private long _neededAfter = long.MaxValue;
    private volatile TaskCompletionSource? _confirmation;

    /// <summary>The index after which this member needs the entries next. One that does not respond needs none.</summary>
    internal long NeededAfter
    {
        get => Volatile.Read(ref _neededAfter);
        private set => Volatile.Write(ref _neededAfter, value);
    }

    /// <summary>Completes when a round that begins after this call leaves the member current, unless another call comes first.</summary>
    internal Task ConfirmAsync() =>
        IsRemote ? (_confirmation = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task : Task.CompletedTask;

    public async Task<Result<ReplicationStatus>> AppendEntriesAsync<TEntry, TList>(
        long term,
        TList entries,
        long prevLogIndex,
        long prevLogTerm,
        long commitIndex,
        CancellationToken token
    )
        where TEntry : IRaftLogEntry
        where TList : IReadOnlyList<TEntry>
    {
        if (!IsRemote)
        {
            return Answer(term, HeartbeatResult.ReplicatedWithLeaderTerm, prevLogIndex + entries.Count);
        }

        if (_skipNextAppend)
        {
            // A majority voted before this member replied. A leader's first append round is always rejected, because
            // the core starts after its own no-op entry, and after a rejection the core also waits for unresponsive
            // members. So skip this member in the first round; the no-op entry commits in the next one.
            _skipNextAppend = false;
            _status = ClusterMemberStatus.Unavailable;
            throw new MemberUnavailableException(this, $"manager {nodeId} did not respond in the election");
        }

        var confirmation = _confirmation;
        var next = 0;
        var anyOfThisTerm = false;
        while (true)
        {
            var message = AppendRequest.Begin(term, prevLogIndex, prevLogTerm, commitIndex);
            var first = next;

            // A member that did not respond gets little time, so its first message has no entries.
            var end = _status == ClusterMemberStatus.Unavailable ? next : entries.Count;
            for (; next < end && (next == first || message.Written.Length < shared.Options.MaxAppendBytes); next++)
            {
                var entry = entries[next];
                var content = await entry.ToByteArrayAsync(token: token);
                if (next > first && message.Written.Length + content.Length > shared.Options.MaxAppendBytes)
                {
                    break;
                }

                AppendRequest.Add(message, entry, content);
            }

            var timeout = AppendTimeout + shared.Limits.TransferTime(message.Written.Length);
            var result = ReadAppend(await CallAsync(message.Written, timeout, token));
            if (result.Value.Result is not (HeartbeatResult.Replicated or HeartbeatResult.ReplicatedWithLeaderTerm) || result.Term > term)
            {
                shared.Matches.Lower(nodeId, term, result.Value.LastIndex);
                if (result.Value.LastIndex < prevLogIndex)
                {
                    // The next round begins where the member's log ends, and need not wait for the heartbeat.
                    shared.Replicate();
                }

                return result;
            }

            // The member keeps the received entries even if a later part fails; the next attempt continues after them.
            prevLogIndex += next - first;
            prevLogTerm = next > 0 ? entries[next - 1].Term : prevLogTerm;
            shared.Matches.Acknowledge(nodeId, term, prevLogIndex);
            NeededAfter = prevLogIndex;
            anyOfThisTerm |= result.Value.Result == HeartbeatResult.ReplicatedWithLeaderTerm;
            if (next == entries.Count && prevLogIndex < commitIndex)
            {
                return Answer(result.Term, HeartbeatResult.Replicated, prevLogIndex);
            }

            if (next == entries.Count)
            {
                Volatile.Write(ref _currentAt, shared.Time.GetTimestamp());
                confirmation?.TrySetResult();
                return anyOfThisTerm ? Answer(result.Term, HeartbeatResult.ReplicatedWithLeaderTerm, prevLogIndex) : result;
            }

            _state.NextIndex = prevLogIndex + 1;
        }
    }

    public async Task<Result<HeartbeatResult>> InstallSnapshotAsync(
        long term,
        IRaftLogEntry snapshot,
        long snapshotIndex,
        IDataTransferObject configuration,
        long configurationVersion,
        CancellationToken token
    )
    {
        NeededAfter = snapshotIndex;
        var members = await configuration.ToByteArrayAsync(token: token);
        await using var stream = shared.OpenSnapshot(snapshotIndex)
            ?? throw new MemberUnavailableException(this, "the snapshot to send was replaced by a newer one");
        var buffer = new byte[Math.Min(stream.Length, shared.Options.MaxAppendBytes)];
        for (long offset = 0; ; )
        {
            var read = await stream.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, token);
            var chunk = new SnapshotChunk(
                term,
                snapshotIndex,
                stream.Term,
                stream.Length,
                offset,
                buffer.AsMemory(0, read),
                members,
                configurationVersion
            );
            var timeout = chunk.IsLast ? shared.Options.SnapshotInstallTimeout : shared.Options.SnapshotChunkTimeout;
            timeout += shared.Limits.TransferTime(read);
            var result = ReadSnapshot(await CallAsync(chunk.ToMessage(), timeout, token));
            if (result.Term > term || result.Value == HeartbeatResult.Rejected)
            {
                return result;
            }

            offset += read;
            if (chunk.IsLast)
            {
                shared.Matches.Acknowledge(nodeId, term, snapshotIndex);
                return result with { Value = HeartbeatResult.Replicated };
            }
        }
    }

    /// <summary>
    /// Sends the present membership, as an empty snapshot. A node that is being added then ignores the older ones in the log, in which it
    /// may have been a member (H17).
    /// </summary>
    internal async Task<bool> TrySendMembersAsync(long term, MemberStorage.Saved present, CancellationToken cancellation)
    {
        var empty = new SnapshotChunk(term, 0, 0, 0, 0, default, present.Members.Bytes.ToArray(), present.Index);
        try
        {
            await CallAsync(empty.ToMessage(), shared.Options.SnapshotChunkTimeout, cancellation);
            return true;
        }
        catch (MemberUnavailableException)
        {
            return false;
        }
    }

    /// <summary>
    /// Timeout of an append. The core may wait for the slowest member before its next round, and the others must not
    /// miss heartbeats and start an election because of an unresponsive one. Entries that a slow member still writes
    /// are kept, and the next attempt continues after them.
    /// </summary>
    private TimeSpan AppendTimeout =>
        _status == ClusterMemberStatus.Unavailable ? shared.Options.ProbeTimeout : shared.Options.AppendTimeout;

    private static Result<ReplicationStatus> Answer(long term, HeartbeatResult result, long lastIndex) =>
        new()
        {
            Term = term,
            Value = new ReplicationStatus { Result = result, LastIndex = lastIndex },
        };

    private static Result<ReplicationStatus> ReadAppend(ReadOnlyMemory<byte> answer)
    {
        var reader = new WireReader(answer);
        return Answer(reader.Number(), (HeartbeatResult)reader.Byte(), reader.Number());
    }

    private static Result<HeartbeatResult> ReadSnapshot(ReadOnlyMemory<byte> answer)
    {
        var reader = new WireReader(answer);
        return new Result<HeartbeatResult> { Term = reader.Number(), Value = (HeartbeatResult)reader.Byte() };
    }
}

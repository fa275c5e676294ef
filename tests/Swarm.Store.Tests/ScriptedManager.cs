using DotNext.Net.Cluster.Consensus.Raft;
using Swarm.Store.Consensus;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Tests;

/// <summary>Sends single messages in the name of a manager, so that a test decides exactly what a real node has received.</summary>
internal sealed class ScriptedManager(string id, long term)
{
    internal CoreEntry NoOp => new(term, LogItemKind.Empty, default);

    internal CoreEntry Members(params string[] ids) => new(term, LogItemKind.Members, new MemberSet(ids).Bytes.ToArray());

    /// <summary>Fails unless the node accepts the entries.</summary>
    internal async Task AppendAsync(IPeerHandler node, (long Index, long Term) after, long commit, params CoreEntry[] entries)
    {
        var message = AppendRequest.Begin(term, after.Index, after.Term, commit);
        foreach (var entry in entries)
        {
            AppendRequest.Add(message, entry, await DotNext.IO.DataTransferObject.ToByteArrayAsync(entry));
        }

        Assert.NotEqual(HeartbeatResult.Rejected, (HeartbeatResult)await SendAsync(node, message.Written));
    }

    /// <summary>Asks for a vote, with a log that is at least as current as any other.</summary>
    internal async Task<bool> GetsVoteAsync(IPeerHandler node) =>
        await SendAsync(node, new WireWriter().Byte((byte)RaftKind.Vote).Number(term).Number(1000).Number(term).Written) == 1;

    /// <summary>Returns the result, which follows the term in each response.</summary>
    internal async Task<byte> SendAsync(IPeerHandler node, ReadOnlyMemory<byte> message) =>
        (await node.HandleAsync(id, message, CancellationToken.None)).Span[sizeof(long)];
}

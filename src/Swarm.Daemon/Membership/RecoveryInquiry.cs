using Swarm.Api.Wire;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Membership;
using Swarm.Rpc.Wire;
using Swarm.Security.Certificates;
using Swarm.Security.Tls;
using Swarm.Store;

namespace Swarm.Daemon.Membership;

/// <summary>Asks other nodes before a recovery. Workers are asked too, because they know of removals, and may have been promoted.</summary>
/// <param name="manager"><c>null</c> if this node has not opened its log.</param>
internal sealed class RecoveryInquiry(NodeCredentials credentials, PeerAddressBook book, ManagerRole? manager, TimeProvider time)
{
    private const int MaxWorkers = 32;

    /// <summary>Well within the caller's patience. It would take a manager that waits longer for lost.</summary>
    private static readonly TimeSpan LeaderSearch = RpcLimits.CommitTimeout / 2;

    private readonly string _self = credentials.Identity.NodeId;
    private readonly StoreView _view = manager?.Store.View ?? StoreView.Empty;

    /// <summary>Returns a node's own answer.</summary>
    internal static async Task<InquiryResponse> AnswerAsync(
        PeerAddressBook book,
        ManagerRole? manager,
        InquiryRequest request,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        string? leader = null;
        if (manager is not null && request.SeeksLeader)
        {
            leader = await FindLeaderAsync(manager.Store, time, cancellation);
        }

        return new InquiryResponse
        {
            Recoveries = book.Recoveries,
            Log = manager?.LogEnd,
            LeaderId = leader,
            Survivors = book.Survivors,
        };
    }

    /// <summary>Returns the answers, and the number of the latest recovery that any node knows.</summary>
    internal async Task<(RecoveryReport Report, long Recoveries)> RunAsync(InquiryRequest request, CancellationToken cancellation)
    {
        using var channels = new RpcChannels(credentials, time);
        var asking = Task.WhenAll(Peers().Select(peer => AskAsync(channels, peer, request, cancellation)));
        var own = await AnswerAsync(book, manager, request, time, cancellation);
        var replies = (await asking).Select(WithoutPowerOfRemoved).ToList();
        var answers = replies.Where(IsWorthShowing).Select(reply => Judge(reply, own.Log)).ToList();

        // The only manager displaces no other, and may recover again after an interruption.
        if (own.LeaderId is { } leader && manager!.Store.Consensus.Members.Count > 1)
        {
            answers.Add(new(_self, NameOf(_self), Leadership(_self, leader), IsObstacle: true));
        }

        var report = new RecoveryReport(
            book.WasRemoved || replies.Any(ReportsRemoval),
            [.. answers.OrderBy(answer => answer.Node, StringComparer.Ordinal)]
        );
        return (report, replies.Select(reply => reply.Response?.Recoveries ?? 0).Append(own.Recoveries).Max());
    }

    /// <summary>Returns the leader that a majority confirms, or <c>null</c>. Waits for an election that can succeed.</summary>
    private static async Task<string?> FindLeaderAsync(IObjectStore store, TimeProvider time, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(LeaderSearch, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            await store.ReadAsync(linked.Token);
            return store.Leadership.LeaderId;
        }
        catch (Exception end) when (end is NoLeaderException || (end is OperationCanceledException && deadline.IsCancellationRequested))
        {
            return null;
        }
    }

    private IEnumerable<ManagerAddress> Peers()
    {
        var workers = _view
            .Nodes.Where(node => node.Status.RpcAddress.Length > 0)
            .OrderBy(node => node.Status.State == NodeState.Down)
            .Take(MaxWorkers);
        return book
            .Addresses.Concat(book.Unconfirmed)
            .Select(peer => new ManagerAddress { NodeId = peer.Key, Address = peer.Value })
            .Concat(workers.Select(node => new ManagerAddress { NodeId = node.Id, Address = node.Status.RpcAddress }))
            .Where(peer => peer.NodeId != _self && !book.IsRemoved(peer.NodeId))
            .DistinctBy(peer => peer.NodeId);
    }

    private static async Task<Reply> AskAsync(
        RpcChannels channels,
        ManagerAddress peer,
        InquiryRequest request,
        CancellationToken cancellation
    )
    {
        try
        {
            var response = await channels.CallNodeAsync(
                peer.Address,
                peer.NodeId,
                RpcMethods.Inquire,
                request,
                RpcLimits.CommitTimeout,
                cancellation
            );
            return new Reply(peer.NodeId, response, "does not run as a manager");
        }
        catch (RpcFault fault) when (fault.IsUnknownCall)
        {
            // A manager that was not upgraded may still lead the others of its release.
            return new Reply(peer.NodeId, null, $"responds, but could not be asked: {fault.Message}", IsAlive: true);
        }
        catch (RpcFault fault) when (fault.GetBaseException() is CertificateTimeException refusal)
        {
            return new Reply(peer.NodeId, null, $"responds, but could not be asked, so check the clocks: {refusal.Message}", IsAlive: true);
        }
        catch (RpcFault fault)
        {
            var isHandshake = fault.InnerException is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError };
            var isLocked = isHandshake && await LockNotice.IsAtAsync(peer.Address, peer.NodeId, cancellation);
            return new Reply(
                peer.NodeId,
                null,
                isLocked ? "is locked, and would return after swarm unlock" : $"gives no answer: {fault.Message}"
            );
        }
    }

    /// <summary>A removal does not count if this node has followed a later recovery, which has undone it.</summary>
    private bool ReportsRemoval(Reply reply) =>
        reply.Response is { IsCallerRemoved: true } response && (response.Recoveries >= book.Recoveries || IsManager(reply.NodeId));

    /// <summary>A node that follows a removed manager's recovery has no say in this cluster.</summary>
    private Reply WithoutPowerOfRemoved(Reply reply)
    {
        if (reply.Response is not { } response || !book.Refuses(response.Survivors))
        {
            return reply;
        }

        return new Reply(reply.NodeId, new() { Recoveries = response.Recoveries }, "follows a recovery on a removed manager");
    }

    private bool IsManager(string nodeId) => book.Addresses.ContainsKey(nodeId);

    private bool IsWorthShowing(Reply reply) =>
        IsManager(reply.NodeId) || ReportsRemoval(reply) || reply.Response is { Log: not null } or { LeaderId: not null };

    private RecoveryAnswer Judge(Reply reply, LogEnd? own)
    {
        var (text, isObstacle) = reply.Response switch
        {
            { IsCallerRemoved: true } => ("says that this node was removed", true),
            { LeaderId: { } leader } => (Leadership(reply.NodeId, leader), true),
            { Log: { } log } when own is null => ($"has a log that may be newer {Position(log)}", true),
            { Log: { } log } when log.CompareTo(own) > 0 => ($"has a newer log {Position(log)}", true),
            { Log: { } log } when log.CompareTo(own) < 0 => ($"has an older log {Position(log)}", false),
            { Log: { } log } => ($"has the same log {Position(log)}", false),
            _ => (reply.WithoutLog, reply.IsAlive),
        };
        return new RecoveryAnswer(reply.NodeId, NameOf(reply.NodeId), TerminalText.Printable(text), isObstacle);

        static string Position(LogEnd log) => $"(term {log.Term}, index {log.Index})";
    }

    private string Leadership(string nodeId, string leader) => nodeId == leader ? "leads the swarm" : $"follows {NameOf(leader)}";

    private string NameOf(string nodeId) => _view.Nodes.Find(nodeId)?.Description.Hostname ?? book.Find(nodeId) ?? nodeId;

    /// <param name="WithoutLog">What to say about the node if it has reported neither a leader nor a log.</param>
    /// <param name="IsAlive">Whether the node has proved its identity, although it could not be asked.</param>
    private sealed record Reply(string NodeId, InquiryResponse? Response, string WithoutLog, bool IsAlive = false);
}

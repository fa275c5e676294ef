using System.Collections.Immutable;
using MessagePack;
using Swarm.Rpc.Dispatch;
using Swarm.Security;

namespace Swarm.Rpc.Membership;

/// <summary>
/// Adds managers to the Raft group and removes them. Only the leader responds; other managers fail with
/// <see cref="RpcStatus.NotLeader"/>.
/// </summary>
public interface IMembership
{
    /// <summary>
    /// Adds the calling node as a member and returns once it has caught up and can vote. The caller must already accept
    /// consensus calls at its address. Repeating the call is harmless and updates the address.
    /// </summary>
    /// <exception cref="RpcFault">
    /// <see cref="RpcStatus.FailedPrecondition"/>: the node does not have the manager role.
    /// </exception>
    Task<JoinManagerResponse> JoinManagerAsync(NodeIdentity caller, JoinManagerRequest request, CancellationToken cancellation);

    /// <summary>Removes the calling node from the Raft group.</summary>
    /// <exception cref="RpcFault">
    /// <see cref="RpcStatus.FailedPrecondition"/>: the remaining members would have no quorum.
    /// </exception>
    Task<LeaveManagerResponse> LeaveManagerAsync(NodeIdentity caller, LeaveManagerRequest request, CancellationToken cancellation);

    /// <summary>Transfers the leadership and returns once another manager is the leader.</summary>
    /// <exception cref="RpcFault">
    /// <see cref="RpcStatus.FailedPrecondition"/>: no other manager can be elected; <see cref="RpcStatus.NotFound"/>:
    /// the requested successor is not a manager.
    /// </exception>
    Task<TransferLeadershipResponse> TransferLeadershipAsync(
        NodeIdentity caller,
        TransferLeadershipRequest request,
        CancellationToken cancellation
    );
}

[MessagePackObject]
public sealed record JoinManagerRequest
{
    /// <summary>
    /// The host:port at which other managers reach the caller. Without a host, or with 0.0.0.0, the source address of
    /// the call is used.
    /// </summary>
    [Key(0)]
    public string Address { get; init; } = "";

    /// <summary>The store index at which the caller's certificate was issued, or 0 if it has none. The receiver sets it.</summary>
    [Key(1)]
    public long IssuedAt { get; init; }
}

[MessagePackObject]
public sealed record JoinManagerResponse
{
    [Key(0)]
    public ImmutableArray<ManagerAddress> Managers { get; init; } = [];
}

[MessagePackObject]
public sealed record TransferLeadershipRequest
{
    /// <summary>
    /// Node id of the preferred successor, which must be reachable; empty for any. The election may still choose
    /// another manager.
    /// </summary>
    [Key(0)]
    public string Successor { get; init; } = "";
}

[MessagePackObject]
public sealed record TransferLeadershipResponse
{
    /// <summary>Node id of the new leader.</summary>
    [Key(0)]
    public string LeaderId { get; init; } = "";
}

/// <summary>
/// Announces the new address of a node, or that it has lost contact with the managers, and requests the known managers.
/// All nodes answer, including managers without a quorum, which is the purpose of this call.
/// </summary>
[MessagePackObject]
public sealed record MeetRequest
{
    /// <summary>See <see cref="JoinManagerRequest.Address"/>.</summary>
    [Key(0)]
    public string Address { get; init; } = "";
}

[MessagePackObject]
public sealed record MeetResponse
{
    /// <summary>Id of the responding node.</summary>
    [Key(0)]
    public string NodeId { get; init; } = "";

    /// <summary>The managers known to the responding node, which may include itself.</summary>
    [Key(1)]
    public ImmutableArray<ManagerAddress> Managers { get; init; } = [];
}

[MessagePackObject]
public sealed record LeaveManagerRequest
{
    /// <summary>Whether the caller also becomes a worker.</summary>
    [Key(0)]
    public bool Demote { get; init; }
}

[MessagePackObject]
public sealed record LeaveManagerResponse
{
    [Key(0)]
    public bool IsDemoted { get; init; }
}

namespace Swarm.Rpc;

public enum RpcStatus : byte
{
    /// <summary>
    /// This node is not the leader. <see cref="RpcFault.LeaderAddress"/> contains the leader's address if it is known.
    /// </summary>
    NotLeader = 1,
    Unavailable = 2,
    Unauthenticated = 3,
    PermissionDenied = 4,
    NotFound = 5,
    InvalidArgument = 6,

    /// <summary>The session has ended. The node must register again.</summary>
    SessionInvalid = 7,
    FailedPrecondition = 8,

    /// <summary>The cluster was recovered without the calling manager, which must no longer act as one.</summary>
    Outdated = 9,

    /// <summary>A copy of a volume has a later generation than the caller knows.</summary>
    LaterGeneration = 10,
}

/// <summary>An expected error of a call between nodes. Its status and message are transferred to the caller.</summary>
public sealed class RpcFault(RpcStatus status, string message, string? leaderAddress = null, Exception? inner = null)
    : Exception(message, inner)
{
    public RpcStatus Status { get; } = status;

    /// <summary>The leader's host:port, if known.</summary>
    public string? LeaderAddress { get; } = leaderAddress;

    /// <summary>Whether the other node runs an older version that lacks the call, so that a retry cannot help.</summary>
    public bool IsUnknownCall { get; init; }

    /// <summary>
    /// Whether the cluster has recorded the removal of the calling node. It is no status, because nodes of release 1.4 read it
    /// from a trailer of its own.
    /// </summary>
    public bool IsCallerRemoved { get; init; }

    internal static RpcFault NoManager() => new(RpcStatus.Unavailable, "this node is not a swarm manager, or is still starting");
}

using System.Collections.Immutable;
using MessagePack;
using Swarm.Model;

namespace Swarm.Rpc.Membership;

/// <summary>
/// Asks a node what speaks against a recovery by the caller. Callers that were removed or have expired get an answer too.
/// </summary>
[MessagePackObject]
public sealed record InquiryRequest
{
    /// <summary>Whether a manager looks for its leader. Without one, that takes seconds.</summary>
    [Key(0)]
    public bool SeeksLeader { get; init; }
}

[MessagePackObject]
public sealed record InquiryResponse
{
    /// <inheritdoc cref="Clients.PeerAddressBook.Recoveries"/>
    [Key(0)]
    public long Recoveries { get; init; }

    [Key(1)]
    public bool IsCallerRemoved { get; init; }

    /// <summary><c>null</c> if the node does not run as a manager.</summary>
    [Key(2)]
    public LogEnd? Log { get; init; }

    /// <summary>The leader that a majority has just confirmed, if there is one.</summary>
    [Key(3)]
    public string? LeaderId { get; init; }

    /// <inheritdoc cref="Clients.PeerAddresses.Survivors"/>
    [Key(4)]
    public ImmutableArray<Survivor> Survivors { get; init; } = [];
}

/// <summary>The last entry of a manager's log.</summary>
[MessagePackObject]
public sealed record LogEnd
{
    /// <summary>The last recovery in the log. Terms and indexes are comparable only within one.</summary>
    [Key(0)]
    public long Recoveries { get; init; }

    [Key(1)]
    public long Term { get; init; }

    [Key(2)]
    public long Index { get; init; }

    /// <summary>The newest of the logs of a majority has every committed entry (Raft, section 5.4.1).</summary>
    public int CompareTo(LogEnd other) => (Recoveries, Term, Index).CompareTo((other.Recoveries, other.Term, other.Index));
}

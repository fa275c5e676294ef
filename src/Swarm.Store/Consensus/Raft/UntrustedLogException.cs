namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// The files on disk are damaged or contradict what this node has acknowledged. Running on them could lose committed
/// writes or vote twice, so the node does not start (docs/architecture/store.md, H9).
/// </summary>
public sealed class UntrustedLogException(string directory, string reason, Exception? inner = null)
    : Exception(
        $"The manager's log in {directory} cannot be used: {reason}. If other managers are running, remove this node there "
            + "(swarm node demote, swarm node rm --force), run `swarm leave --force` here and join again. "
            + "If none is left, `swarm recover` continues with a log that is whole, also with a copy. Otherwise restore a backup.",
        inner
    );

namespace Swarm.Store.Consensus.Raft.Disk;

/// <summary>
/// The disk's contents are unknown: a sync failed, or a partial write could not be undone. The process must exit; the
/// next start checks the files.
/// </summary>
internal sealed class BrokenDiskException(IOException cause) : IOException(cause.Message, cause);

using Swarm.Linux;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// The data directory: `log/` (entries), `snapshots/`, `members`, `vote` (term and vote) and `mark` (end of the log).
/// The node refuses to start if a required file is missing, whereas DotNext's own storage would silently start empty
/// (docs/architecture/store.md, H9).
/// </summary>
public sealed class RaftFiles : IDisposable
{
    private readonly string _directory;
    private readonly RaftOptions _options;

    private RaftFiles(RaftOptions options, IRaftDisk disk, DataKeys keys, VoteFile votes, LogMark mark, MemberStorage members)
    {
        _directory = options.Directory;
        _options = options;
        Disk = disk;
        Keys = keys;
        Votes = votes;
        Mark = mark;
        Members = members;
        IsNew = votes.Term == 0 && mark.LastIndex == 0 && members.Members.NodeIds.Count == 0;
    }

    internal IRaftDisk Disk { get; }

    internal DataKeys Keys { get; }

    internal VoteFile Votes { get; }

    internal LogMark Mark { get; }

    internal MemberStorage Members { get; }

    /// <summary>Whether this node has neither acknowledged nor received anything yet.</summary>
    internal bool IsNew { get; }

    internal int KeptBehindSnapshot => _options.Compaction.KeptEntries;

    internal string SnapshotDirectory => Path.Combine(_directory, "snapshots");

    public static string MembersPath(string directory) => Path.Combine(directory, "members");

    private static string LogDirectory(string directory) => Path.Combine(directory, "log");

    /// <exception cref="ArgumentException">The data keys are invalid.</exception>
    internal static RaftFiles Open(RaftOptions options, IRaftDisk disk)
    {
        var directory = options.Directory;
        var keys = new DataKeys(options.DataKeys);
        Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        VoteFile? votes = null;
        LogMark? mark = null;
        try
        {
            if (Directory.Exists(Path.Combine(directory, "wal")))
            {
                throw new InvalidDataException("it was written by an older version in another format");
            }

            votes = VoteFile.Open(disk, Path.Combine(directory, "vote"));
            mark = LogMark.Open(disk, Path.Combine(directory, "mark"));

            // The vote file is created first and the mark second, before anything is acknowledged.
            var inUse = Directory.Exists(LogDirectory(directory)) || File.Exists(MembersPath(directory));
            if ((votes is null || mark is null) && (inUse || (votes is null && mark is not null)))
            {
                throw new InvalidDataException($"file \"{(votes is null ? "vote" : "mark")}\" is missing");
            }

            if (mark is { LastIndex: > 0 } && !Directory.Exists(LogDirectory(directory)))
            {
                throw new InvalidDataException("the log is missing");
            }

            votes ??= VoteFile.Create(disk, Path.Combine(directory, "vote"));
            mark ??= LogMark.Create(disk, Path.Combine(directory, "mark"));
            var members = new MemberStorage(MembersPath(directory));
            DurableFile.SyncDirectory(directory);
            return new RaftFiles(options, disk, keys, votes, mark, members);
        }
        catch (InvalidDataException e)
        {
            votes?.Dispose();
            mark?.Dispose();
            throw new UntrustedLogException(directory, e.Message, e);
        }
    }

    /// <exception cref="InvalidDataException">The log is damaged or incomplete.</exception>
    internal SegmentedLog OpenLog(SnapshotFile? snapshot)
    {
        var log = SegmentedLog.Open(
            Disk,
            Keys,
            LogDirectory(_directory),
            () => _options.Compaction.SegmentEntries,
            (snapshot?.Index ?? 0, snapshot?.Term ?? 0),
            Mark
        );
        DurableFile.SyncDirectory(_directory);
        if (log.LastIndex > 0 && log.TermOf(log.LastIndex) is var term && term > Votes.Term)
        {
            log.Dispose();
            throw new InvalidDataException($"the vote file is at term {Votes.Term}, but the log contains term {term}");
        }

        return log;
    }

    /// <summary>
    /// Checks that the membership was not lost: a node only becomes a candidate if it is a member, so one that voted
    /// for itself must have a membership.
    /// </summary>
    /// <exception cref="InvalidDataException">The membership is missing.</exception>
    internal void VerifyMembers()
    {
        if (Members.Members.NodeIds.Count == 0 && Votes.Vote.AsSpan().SequenceEqual(MemberBytes.Of(_options.NodeId)))
        {
            throw new InvalidDataException("file \"members\" is missing");
        }
    }

    public void Dispose()
    {
        Votes.Dispose();
        Mark.Dispose();
    }
}

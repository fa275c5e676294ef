using Swarm.Linux;

namespace Swarm.Daemon.State;

/// <summary>Lists the files that a member of a cluster has in DataRoot/swarm. A file that is missing here survives a leave.</summary>
internal static class ClusterFiles
{
    /// <summary>The files in `certificates`.</summary>
    internal static readonly string[] Credentials =
    [
        "swarm-node.key",
        "swarm-node.crt",
        "swarm-node.lock",
        "swarm-root-ca.crt",
        "raft-key",
    ];

    /// <summary>Each directory comes before its parent.</summary>
    internal static readonly IReadOnlyList<(string Folder, Func<string, bool> IsOwn)> Layout =
    [
        ("agent", Named("tasks.log")),
        ("certificates", Named(Credentials)),
        ("raft/log", OwnNames.IsLogSegment),
        ("raft/snapshots", OwnNames.IsSnapshot),
        ("raft", Named("log", "snapshots", "vote", "mark", "members", "space.tmp", "probe.tmp", Divergence.FileName)),
        ("registry/ingest", OwnNames.IsUnfinishedBlob),
        ("registry/sha256", OwnNames.IsHash),
        ("registry", Named("ingest", "sha256")),
        (
            "",
            Named(
                "agent",
                "certificates",
                "raft",
                "registry",
                DisplacedLogs.FolderName,
                "node.json",
                "node.spare",
                "managers",
                "log-identity",
                "recovering",
                JoinIntent.FileName,
                "task-images.json",
                "probe.tmp"
            )
        ),
    ];

    /// <summary>Deletes these files, and the directories that are empty then. Idempotent.</summary>
    internal static void Delete(string directory)
    {
        // The rest of a Raft log would look like a damaged one to the next cluster, so one that is ours goes as a whole.
        if (File.Exists(Path.Combine(LogIdentity.Folder(directory), "vote")))
        {
            LogIdentity.Discard(directory);
        }

        foreach (var (name, isOwn) in Layout)
        {
            var folder = Path.Combine(directory, name);
            if (!Directory.Exists(folder))
            {
                continue;
            }

            foreach (var file in Directory.GetFiles(folder).Where(isOwn))
            {
                File.Delete(file);
            }

            // The kernel keeps a directory that has other entries, or is a mount point.
            var isRemoved = FileDescriptors.RemoveDirectory(folder) == 0;
            DurableFile.SyncDirectory(isRemoved ? Path.GetDirectoryName(folder)! : folder);
        }
    }

    private static Func<string, bool> Named(params string[] names) =>
        path => names.Any(name => Path.GetFileName(path) == name || Path.GetFileName(path) == name + ".tmp");
}

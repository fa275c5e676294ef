using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Linux;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Daemon.State;

/// <summary>
/// Identifies the directory of this manager's log. A log that was deleted, or restored from a backup or copy, lacks
/// votes and entries that this node acknowledged to other managers. Neither side can detect that, because a backup is
/// consistent in itself. The directory shows it: its inode and birth time cannot be restored. (A snapshot of the whole
/// block device preserves both and goes unnoticed.)
/// </summary>
/// <param name="Born">Birth time in nanoseconds since 1970. 0 if the file system does not record it.</param>
internal sealed record LogIdentity(ulong Inode, long Born)
{
    internal const string FileName = OwnNames.LogIdentity;

    internal static string Folder(string directory) => Path.Combine(directory, "raft");

    /// <summary>Records the directory on first use, and verifies it afterwards.</summary>
    /// <param name="directory">The node's cluster directory.</param>
    /// <param name="bootstrap">A recovery accepts any log, because no other manager is left that it could contradict.</param>
    /// <exception cref="UntrustedLogException">The directory is a different one or does not exist.</exception>
    internal static void Claim(string directory, RaftBootstrap bootstrap)
    {
        var (folder, path) = (Folder(directory), Path.Combine(directory, FileName));
        if (!File.Exists(path))
        {
            // A new node, or one whose log was created by a version without this check.
            Directory.CreateDirectory(folder);
            DurableFile.SyncDirectory(directory);
            Record(directory);
        }

        var found = Of(folder) ?? throw new UntrustedLogException(folder, "it no longer exists");
        var saved = DamagedFile.Read(path, LogIdentityJson.Default.LogIdentity, static _ => true);
        if (found != saved && bootstrap != RaftBootstrap.Recover)
        {
            var cause = saved is null ? $"{path} is damaged, so it may be a copy" : "it is a copy or a restored backup";
            throw new UntrustedLogException(folder, $"{cause}, and may lack entries that this node acknowledged to other managers");
        }
    }

    internal static void Record(string directory) =>
        DurableFile.Write(
            Path.Combine(directory, FileName),
            JsonSerializer.SerializeToUtf8Bytes(Of(Folder(directory)), LogIdentityJson.Default.LogIdentity)
        );

    /// <summary>
    /// Discards the log of a node that is no longer a manager. The identity is deleted first, so that a log left by a
    /// crash is not used again.
    /// </summary>
    internal static void Discard(string directory)
    {
        Forget(directory);
        if (Directory.Exists(Folder(directory)))
        {
            Directory.Delete(Folder(directory), recursive: true);
            DurableFile.SyncDirectory(directory);
        }
    }

    /// <summary>Lets the next log of this node be another directory.</summary>
    internal static void Forget(string directory)
    {
        File.Delete(Path.Combine(directory, FileName));
        DurableFile.SyncDirectory(directory);
    }

    private static LogIdentity? Of(string folder) =>
        FileIdentity.Of(folder) is { } identity ? new LogIdentity(identity.Inode, FileIdentity.BirthOf(folder)) : null;
}

[JsonSerializable(typeof(LogIdentity))]
internal sealed partial class LogIdentityJson : JsonSerializerContext;

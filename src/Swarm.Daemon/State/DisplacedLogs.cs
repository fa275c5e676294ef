using Swarm.Images.Archives;
using Swarm.Linux;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Work;
using Swarm.Security;

namespace Swarm.Daemon.State;

/// <summary>
/// Keeps the logs of a manager that recoveries have displaced, because they may have the only copy of the last writes. Each is a cluster
/// directory of its own, from which a daemon can recover. Only the operator deletes one.
/// </summary>
internal static class DisplacedLogs
{
    internal const string FolderName = "displaced";

    /// <summary>Moves the closed log aside. It moves last, so the next call completes one that was interrupted.</summary>
    /// <param name="directory">The node's cluster directory.</param>
    internal static void Add(string directory)
    {
        // A removed manager begins an empty log at each start.
        if (!HasEntries(directory))
        {
            LogIdentity.Discard(directory);
            return;
        }

        var copy = Begin(directory);
        LogIdentity.Forget(directory);
        Directory.Move(LogIdentity.Folder(directory), LogIdentity.Folder(copy));
        DurableFile.SyncDirectory(copy);
        DurableFile.SyncDirectory(directory);
    }

    /// <summary>Keeps a copy of the closed log, whose original is about to become another cluster's.</summary>
    /// <inheritdoc cref="Add" path="/param"/>
    internal static void AddCopy(string directory)
    {
        var (log, copy) = (LogIdentity.Folder(directory), Begin(directory));
        var unfinished = LogIdentity.Folder(copy) + ".tmp";
        Tree.Delete(unfinished);
        try
        {
            foreach (var folder in Directory.GetDirectories(log).Prepend(log))
            {
                var target = Directory.CreateDirectory(unfinished + folder[log.Length..]).FullName;
                Array.ForEach(Directory.GetFiles(folder), file => File.Copy(file, Path.Combine(target, Path.GetFileName(file))));
            }

            using var root = DirectoryCalls.OpenRoot(unfinished);
            DirectoryCalls.SyncFileSystem(root);
        }
        catch (IOException)
        {
            Tree.Delete(unfinished); // frees the space on a full disk
            throw;
        }

        Directory.Move(unfinished, LogIdentity.Folder(copy));
        DurableFile.SyncDirectory(copy);
    }

    /// <summary>Returns whether the node's own log has anything to recover from.</summary>
    /// <inheritdoc cref="Add" path="/param"/>
    internal static bool HasEntries(string directory) =>
        HasLog(directory) && Directory.GetDirectories(LogIdentity.Folder(directory)).Any(folder => Directory.EnumerateFiles(folder).Any());

    /// <inheritdoc cref="Add" path="/param"/>
    internal static IEnumerable<Finding> Findings(string directory)
    {
        var parent = Path.Combine(directory, FolderName);
        string[] copies = Directory.Exists(parent) ? Directory.GetDirectories(parent) : [];
        return copies
            .Where(HasLog)
            .Order(StringComparer.Ordinal)
            .Select(copy =>
                Finding.Warning(
                    "displaced log",
                    $"a recovery has displaced this manager, whose log is set aside in {copy}. It has secrets, and may have lost changes",
                    $"if the cluster lacks nothing, discard it on this node: rm -r {copy}"
                )
            );
    }

    /// <summary>Returns a new directory with all that a log needs.</summary>
    private static string Begin(string directory)
    {
        var parent = Path.Combine(directory, FolderName);
        var copy = Enumerable.Range(1, int.MaxValue).Select(number => $"{parent}/{number}").First(path => !HasLog(path));

        // With autolock, the copied keys stay locked when the worker unlocks its own.
        CopyFiles(directory, copy, NodeRecord.FileName, LogIdentity.FileName, PeerAddressBook.FileName);
        CopyFiles(Path.Combine(directory, "certificates"), Path.Combine(copy, "certificates"), ClusterFiles.Credentials);
        DurableFile.SyncDirectory(copy);
        DurableFile.SyncDirectory(parent);
        DurableFile.SyncDirectory(directory);
        return copy;
    }

    private static bool HasLog(string copy) => Directory.Exists(LogIdentity.Folder(copy));

    private static void CopyFiles(string from, string to, params string[] names)
    {
        var (source, target) = (new NodeDirectory(from), new NodeDirectory(to));
        foreach (var name in names)
        {
            if (source.Read(name) is { } content)
            {
                target.Write(name, content);
            }
        }
    }
}

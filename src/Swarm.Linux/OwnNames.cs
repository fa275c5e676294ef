using System.Text.RegularExpressions;

namespace Swarm.Linux;

/// <summary>
/// Recognizes the names that the daemon generates. A cleanup deletes nothing else, because operators and other programs also put
/// files into its directories. Each method takes a path, and judges its last part.
/// </summary>
public static partial class OwnNames
{
    /// <summary>A file in the exec root, by which a lab says that the next SIGTERM is the shutdown of all its machines.</summary>
    public const string ShutdownNotice = "shutting-down";

    /// <summary>The file that identifies a manager's log. A lab deletes it when it restores all managers.</summary>
    public const string LogIdentity = "log-identity";

    private const string Unique = "[0-9a-f]{32}",
        Hash = "[0-9a-f]{64}",
        ClusterId = "[0-9a-z]{25}";

    /// <summary>The suffix that <see cref="DurableFile"/> uses while it writes.</summary>
    private const string MaybeTemporary = @"(\.tmp)?";

    /// <summary>Matches a GUID without hyphens.</summary>
    public static bool IsUnique(string path, string prefix = "") => Matches(UniqueName, path, prefix);

    /// <summary>Matches a SHA-256, or the id of a container or an exec.</summary>
    public static bool IsHash(string path) => Matches(HashName, path);

    public static bool IsUnfinishedContainer(string path) => Matches(HashName, path, ".creating-") || Matches(HashName, path, ".removing-");

    public static bool IsUnfinishedVolume(string path) => IsUnique(path, ".creating-") || IsUnique(path, ".removing-");

    public static bool IsBackupCopy(string path) => IsUnique(path, "_backup-");

    public static bool IsStandbyCommit(string path) => IsUnique(path, ".pass-");

    public static bool IsUnfinishedLayer(string path) => IsUnique(path, "tmp-");

    public static bool IsUnfinishedRootfs(string path) => IsUnique(path, ".tmp-");

    public static bool IsUnfinishedBlob(string path) => Matches(UnfinishedBlob, path);

    public static bool IsVolumeCopy(string path) => Matches(VolumeCopy, path);

    public static bool IsBuildFolder(string path) => Matches(BuildFolder, path);

    public static bool IsBuildRecord(string path) => Matches(BuildRecord, path);

    /// <summary>Matches the id of a task, or the name of a build step.</summary>
    public static bool IsPrivateFolder(string path) => Matches(PrivateFolder, path);

    /// <summary>Matches SERVICE.TIME.TASK.N, a copy of sent files that its task has changed.</summary>
    public static bool IsChangedCopy(string path) => Matches(ChangedCopy, path);

    public static bool IsSandbox(string path) => Matches(Sandbox, path);

    public static bool IsAttachment(string path) => Matches(Attachment, path);

    public static bool IsNetworkTable(string path) => Matches(NetworkTable, path);

    public static bool IsLogSegment(string path) => Matches(LogSegment, path);

    public static bool IsSnapshot(string path) => Matches(Snapshot, path);

    private static bool Matches(Regex pattern, string path, string prefix = "")
    {
        var name = Path.GetFileName(path.AsSpan());
        return name.StartsWith(prefix, StringComparison.Ordinal) && pattern.IsMatch(name[prefix.Length..]);
    }

    [GeneratedRegex($@"^{Unique}\z")]
    private static partial Regex UniqueName { get; }

    [GeneratedRegex($@"^{Hash}\z")]
    private static partial Regex HashName { get; }

    [GeneratedRegex($@"^({Unique}|{Hash}\.partial)\z")]
    private static partial Regex UnfinishedBlob { get; }

    [GeneratedRegex(@"^\.(incoming|aside)-[0-9a-f]{24}\z")]
    private static partial Regex VolumeCopy { get; }

    [GeneratedRegex($@"^{Unique}(-[0-9]+)?\z")]
    private static partial Regex BuildFolder { get; }

    [GeneratedRegex($@"^{Hash}{MaybeTemporary}\z")]
    private static partial Regex BuildRecord { get; }

    [GeneratedRegex($@"^({ClusterId}|{Unique})\z")]
    private static partial Regex PrivateFolder { get; }

    [GeneratedRegex($@"^[^.]+\.[0-9]{{1,11}}\.{ClusterId}\.[0-9]+\z")]
    private static partial Regex ChangedCopy { get; }

    [GeneratedRegex($@"^{Hash}\.json{MaybeTemporary}\z")]
    private static partial Regex Sandbox { get; }

    [GeneratedRegex($@"^{Hash}\.{ClusterId}{MaybeTemporary}\z")]
    private static partial Regex Attachment { get; }

    [GeneratedRegex($@"^{ClusterId}{MaybeTemporary}\z")]
    private static partial Regex NetworkTable { get; }

    [GeneratedRegex(@"^[0-9]{20}\.log(\.tmp)?\z")]
    private static partial Regex LogSegment { get; }

    [GeneratedRegex(@"^([0-9]{20}-[0-9]{20}\.snapshot(\.tmp)?|download\.tmp)\z")]
    private static partial Regex Snapshot { get; }
}

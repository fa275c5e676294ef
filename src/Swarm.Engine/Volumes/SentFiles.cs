using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Engine.Files;
using Swarm.Images.Archives;
using Swarm.Images.UserNamespaces;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes;

/// <summary>A directory that holds the files of a compose project. It follows the project until a task writes to it.</summary>
/// <remarks>
/// All sent files get one time of modification. An extended attribute of the directory, which moves and is backed up with it, has the
/// form "VERSION TIME HASH", where the hash covers their paths and sizes. Owners, modes and directories do not count as writes, because
/// entrypoints and mounts change them.
/// </remarks>
public sealed class SentFiles(string folder)
{
    /// <summary>The version of a directory that has got neither an archive nor a stream.</summary>
    public const string NoVersion = Partial;

    private const string Attribute = "user.swarm.sent";

    private const string ContentAttribute = "user.swarm.content";

    /// <summary>Of streamed data, whose files keep their times: <see cref="Streamed"/>, or their hash if they are all empty.</summary>
    private const string StreamAttribute = "user.swarm.streamed",
        Streamed = "data";

    /// <summary>The version and the hash while the old files are being removed.</summary>
    private const string Partial = "-";

    /// <summary>Whether the directory has a file that was not sent, or lacks one that was.</summary>
    public bool IsWritten
    {
        get
        {
            using var root = TryOpenRoot(folder);
            if (root is null)
            {
                return false;
            }

            if (ExtendedAttributeCalls.GetOf(root, StreamAttribute) is { } streamed)
            {
                return Encoding.UTF8.GetString(streamed) != HashOfEmpty(root);
            }

            var (_, time, hash) = MarkOf(root);
            return HashOf(root, time) is not { } actual || (hash != Partial && hash != actual);
        }
    }

    /// <summary>Whether no task has written here, and nothing but empty files was sent.</summary>
    public bool IsEmpty
    {
        get
        {
            using var root = TryOpenRoot(folder);
            return root is null
                || (!IsWritten && (MarkOf(root).Version == Partial || Walk(root, []).All(entry => entry.IsFolder || entry.Stat.Size == 0)));
        }
    }

    /// <summary>The version that was sent, and the client's hash of its content, which outlives the version's secret.</summary>
    public (string Version, string? Content) Origin
    {
        get
        {
            using var root = OpenRoot(folder);
            return (
                ExtendedAttributeCalls.GetOf(root, StreamAttribute) is null ? MarkOf(root).Version : Streamed,
                ExtendedAttributeCalls.GetOf(root, ContentAttribute) is { } hash ? Encoding.UTF8.GetString(hash) : null
            );
        }
    }

    /// <summary>Lists the sent files that no task has changed.</summary>
    public IEnumerable<string> Names()
    {
        using var root = OpenRoot(folder);
        var time = MarkOf(root).Time;
        foreach (var entry in Walk(root, []).Where(entry => entry.Counts && entry.HasTime(time)))
        {
            yield return Encoding.UTF8.GetString(entry.Path.AsSpan(1));
        }
    }

    /// <summary>Unpacks an archive into an empty directory, and leaves no mark.</summary>
    /// <param name="time">The time that the files get. It is the same on all nodes, because web servers derive validators from it.</param>
    public static void Extract(Stream tar, SafeFileHandle folder, DateTimeOffset time, IdMap ids)
    {
        ArchiveExtractor.Extract(tar, DescriptorPath(folder), new ExtractOptions { Ids = ids });
        foreach (var entry in Walk(folder, []))
        {
            SetTimeAt(entry.Parent, entry.Name, new TarTime(time.ToUnixTimeSeconds()));
        }
    }

    /// <summary>Notes that the files have come from a client. They stay data even if a task deletes them all.</summary>
    internal void MarkStreamed()
    {
        using var root = OpenRoot(folder);
        Mark(root, HashOfEmpty(root) ?? Streamed, StreamAttribute);
    }

    /// <summary>Returns whether <see cref="Replace"/> would change anything.</summary>
    public bool Needs(string version)
    {
        using var root = TryOpenRoot(folder);
        return root is null || (MarkOf(root).Version != version && !IsWritten);
    }

    /// <summary>Puts the files of an archive in place of those that were sent before, unless a task has written here.</summary>
    public void Replace(Stream tar, string version, DateTimeOffset time, IdMap ids, string contentHash = "")
    {
        var staged = new StagedContent(folder);
        staged.Finish();
        if (Needs(version))
        {
            staged.Stage(Fill, subpath: "");
            staged.Finish();
        }

        void Fill(SafeFileHandle content)
        {
            Extract(tar, content, time, ids);
            var seconds = time.ToUnixTimeSeconds();
            Mark(content, contentHash, ContentAttribute);
            Mark(content, $"{version} {seconds} {HashOf(content, seconds)}");
            RemoveSent(Walk(content, []).ToDictionary(entry => entry.Key, entry => entry.IsFolder));
        }
    }

    /// <summary>Creates a missing mount point. The runtime could not do so in a read-only mount, and it would count as a write.</summary>
    public void MakeMountPoint(string path, bool isFolder, (uint Uid, uint Gid) owner)
    {
        using var root = OpenRoot(folder);
        var name = Encoding.UTF8.GetBytes(path);
        using var existing = OpenInRoot(root, name, O_PATH, out _);
        if (existing is null)
        {
            RootedDirectories.OpenOrCreate(root, name, isFolder, owner).Dispose();
            using var created = OpenInRoot(root, name, O_NONBLOCK, out var errno) ?? throw Failure("open", name, errno);
            FileCalls.SetTime(created, new TarTime(0), name);
        }
    }

    /// <summary>Checks each file again, because a task of another service may be writing by now.</summary>
    /// <param name="next">The paths of the next version, and whether each is a directory.</param>
    private void RemoveSent(Dictionary<string, bool> next)
    {
        if (IsWritten)
        {
            throw new IOException("another task has just written to the directory");
        }

        using var root = OpenRoot(folder);
        var time = MarkOf(root).Time;
        Mark(root, $"{Partial} {time} {Partial}");
        var kept = "";
        foreach (var entry in Walk(root, []).Where(entry => !entry.Counts || entry.HasTime(time)))
        {
            if (MayBeMounted(entry) || kept.StartsWith(entry.Key + "/", StringComparison.Ordinal))
            {
                kept = entry.Key;
            }
            else if (Unlink(entry.Parent, entry.Name, directory: entry.IsFolder) is not 0 and var errno)
            {
                throw Failure("remove", entry.Path, errno);
            }
        }

        // The removal of a mount point would detach its mount in the tasks that still run.
        bool MayBeMounted(Entry entry) =>
            next.TryGetValue(entry.Key, out var isFolder)
                ? isFolder && entry.IsFolder
                : !entry.Counts && entry.HasTime(0) && !IsInFile(entry.Key);

        bool IsInFile(string path) => path != "" && (!next.GetValueOrDefault(path, true) || IsInFile(path[..path.LastIndexOf('/')]));
    }

    private static void Mark(SafeFileHandle root, string text, string attribute = Attribute)
    {
        if (ExtendedAttributeCalls.Set(root, attribute, Encoding.UTF8.GetBytes(text), "."u8) is not 0 and var errno)
        {
            throw Failure("set an extended attribute of", "the data root"u8, errno);
        }
    }

    private static (string Version, long Time, string Hash) MarkOf(SafeFileHandle root) =>
        Encoding.UTF8.GetString(ExtendedAttributeCalls.GetOf(root, Attribute) ?? []).Split(' ') is [var version, var time, var hash]
        && long.TryParse(time, CultureInfo.InvariantCulture, out var seconds)
            ? (version, seconds, hash)
            : (Partial, long.MinValue, Partial);

    /// <summary>Returns <c>null</c> at the first file with another time, so that a large database is not listed.</summary>
    private static string? HashOf(SafeFileHandle root, long time)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var entry in Walk(root, []).Where(entry => entry.Counts))
        {
            if (!entry.HasTime(time))
            {
                return null;
            }

            hash.AppendData([.. entry.Path, 0, .. BitConverter.GetBytes(entry.Stat.Size)]);
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>Returns <c>null</c> at the first file with content.</summary>
    private static string? HashOfEmpty(SafeFileHandle root)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var entry in Walk(root, []).Where(entry => entry.Counts))
        {
            if (entry.Stat.Size > 0)
            {
                return null;
            }

            hash.AppendData([.. entry.Path, 0]);
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>Returns each directory after its content, and follows no link.</summary>
    private static IEnumerable<Entry> Walk(SafeFileHandle parent, byte[] path, int depth = 0)
    {
        // A descriptor can be listed only once.
        using var listed = OpenRoot(DescriptorPath(parent));
        foreach (var name in SortedNames(listed))
        {
            byte[] own = [.. path, (byte)'/', .. name];
            using var inner = depth < TreeArchiver.MaxDepth ? OpenAt(parent, name, O_DIRECTORY, out _) : null;
            foreach (var entry in inner is null ? [] : Walk(inner, own, depth + 1))
            {
                yield return entry;
            }

            if (TryStat(parent, name, out var stat))
            {
                yield return new Entry(parent, name, own, stat);
            }
        }
    }

    private sealed record Entry(SafeFileHandle Parent, byte[] Name, byte[] Path, Stat Stat)
    {
        public string Key => Encoding.Latin1.GetString(Path);

        public bool IsFolder => Stat.Kind == S_IFDIR;

        /// <summary>False for directories and mount points.</summary>
        public bool Counts => !IsFolder && !(Stat.Size == 0 && HasTime(0));

        public bool HasTime(long seconds) => Stat.Modified.Seconds == seconds && Stat.Modified.Nanoseconds == 0;
    }
}

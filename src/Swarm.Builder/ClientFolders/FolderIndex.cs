using System.Security.Cryptography;
using System.Text;
using Swarm.Images.Archives;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Builder.ClientFolders;

/// <summary>Lists the files of a copy of a client's folder, with the digests of their contents.</summary>
/// <param name="Copy">Name of the copy's directory.</param>
/// <param name="IsComplete">The copy contains these files and no others.</param>
internal sealed record FolderIndex(string Copy, IReadOnlyList<IndexedFile> Files, bool IsComplete)
{
    private const string Format = "swarm folder index 1";

    private static readonly string Boot = File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();

    /// <summary>Returns the index of a copy that does not exist yet.</summary>
    public static FolderIndex OfNewCopy() => new(Guid.NewGuid().ToString("N"), [], IsComplete: false);

    /// <summary>
    /// Reads an index. Neither it nor its copy is synced, so after a reboot or a move, only the files that still have their
    /// digests remain in it. Returns <c>null</c> if it is missing or damaged, or if the copy is missing.
    /// </summary>
    /// <param name="copies">The directory that contains the copy.</param>
    public static FolderIndex? Read(string path, string copies, CancellationToken cancellation)
    {
        if (!File.Exists(path) || Parse(File.ReadAllBytes(path)) is not var (index, origin))
        {
            return null;
        }

        var folder = Path.Combine(copies, index.Copy);
        return !Directory.Exists(folder) ? null
            : origin == OriginOf(folder) ? index
            : index.Verified(folder, cancellation);
    }

    /// <summary>Returns whether the copy is the folder that a client has listed.</summary>
    public bool Matches(IReadOnlyList<ListedFile> listed) =>
        IsComplete && listed.Count == Files.Count && Files.Zip(listed).All(static pair => pair.First.Matches(pair.Second));

    /// <inheritdoc cref="Read"/>
    public void Write(string path, string copies)
    {
        var temporary = path + ".tmp";
        using (var writer = new BinaryWriter(File.Create(temporary, bufferSize: 64 * 1024)))
        {
            writer.Write(Format);
            writer.Write(OriginOf(Path.Combine(copies, Copy)));
            writer.Write(Copy);
            writer.Write(IsComplete);
            writer.Write(Files.Count);
            foreach (var (file, inode, digest) in Files)
            {
                writer.Write(file.Path);
                writer.Write((byte)file.Type);
                writer.Write(file.Mode);
                writer.Write(file.Size);
                writer.Write(file.Modified.Seconds);
                writer.Write(file.Modified.Nanoseconds);
                writer.Write(file.Link);
                writer.Write(file.DeviceMajor);
                writer.Write(file.DeviceMinor);
                writer.Write(inode);
                writer.Write(digest);
            }

            // They come last, because release 1.2 neither writes nor reads them.
            foreach (var entry in Files)
            {
                writer.Write(entry.File.Version);
            }
        }

        File.Move(temporary, path, overwrite: true);
    }

    private static (FolderIndex Index, string Origin)? Parse(byte[] content)
    {
        using var reader = new BinaryReader(new MemoryStream(content));
        try
        {
            if (reader.ReadString() != Format)
            {
                return null;
            }

            var (origin, copy, isComplete) = (reader.ReadString(), reader.ReadString(), reader.ReadBoolean());
            var files = new List<IndexedFile>();
            for (var left = reader.ReadInt32(); left > 0; left--)
            {
                var file = new ListedFile(
                    reader.ReadString(),
                    (TarEntryType)reader.ReadByte(),
                    reader.ReadInt32(),
                    reader.ReadInt64(),
                    new TarTime(reader.ReadInt64(), reader.ReadInt32()),
                    reader.ReadString(),
                    reader.ReadUInt32(),
                    reader.ReadUInt32()
                );
                var inode = reader.ReadUInt64();
                files.Add(new IndexedFile(file, inode, reader.ReadBytes(file.Type == TarEntryType.File ? SHA256.HashSizeInBytes : 0)));
            }

            if (reader.BaseStream.Position < content.Length)
            {
                files = files.ConvertAll(entry => entry with { File = entry.File with { Version = reader.ReadString() } });
            }

            return Guid.TryParseExact(copy, "N", out _) ? (new FolderIndex(copy, files, isComplete), origin) : null;
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            return null; // a power failure has damaged it, and the client sends its files again
        }
    }

    /// <summary>Identifies a directory for as long as the kernel's cache of it lasts.</summary>
    private static string OriginOf(string folder)
    {
        using var handle = OpenRoot(folder);
        var stat = StatOf(handle);
        return $"{Boot} {stat.MountId} {stat.OnDeviceMajor}:{stat.OnDeviceMinor} {stat.Inode}";
    }

    private FolderIndex Verified(string folder, CancellationToken cancellation)
    {
        using var root = OpenRoot(folder);
        var intact = new List<IndexedFile>();
        foreach (var entry in Files.Where(entry => entry.File.Type == TarEntryType.File))
        {
            cancellation.ThrowIfCancellationRequested();
            using var handle = OpenInRoot(root, Encoding.UTF8.GetBytes(entry.File.Path), O_NONBLOCK | O_NOFOLLOW, out _);
            if (handle is null || StatOf(handle) is not { Kind: S_IFREG } stat || !entry.Describes(stat))
            {
                continue;
            }

            using var content = new FileStream(handle, FileAccess.Read, bufferSize: 0);
            if (SHA256.HashData(content).AsSpan().SequenceEqual(entry.Digest))
            {
                intact.Add(entry with { Inode = stat.Inode });
            }
        }

        return new FolderIndex(Copy, intact, IsComplete: false);
    }
}

/// <param name="Inode">Inode of the copy of a regular file; 0 for other files.</param>
/// <param name="Digest">SHA-256 of the content of a regular file; empty for other files.</param>
internal sealed record IndexedFile(ListedFile File, ulong Inode, byte[] Digest)
{
    /// <summary>
    /// Returns whether a listed file is this one. A time of whole seconds is not trusted without a version, because archives and
    /// tools for reproducible builds give the same one to different contents.
    /// </summary>
    public bool Matches(ListedFile listed) =>
        listed == File && (listed.Type != TarEntryType.File || listed.Modified.Nanoseconds != 0 || listed.Version.Length > 0);

    /// <summary>Returns whether a file on disk has the size, mode and time of this one.</summary>
    public bool Describes(in Stat stat) =>
        (long)stat.Size == File.Size
        && (stat.Mode & 0b111_111_111_111) == File.Mode
        && new TarTime(stat.Modified.Seconds, (int)stat.Modified.Nanoseconds) == File.Modified;
}

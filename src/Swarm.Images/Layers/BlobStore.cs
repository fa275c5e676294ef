using Swarm.Images.Archives;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Images.Layers;

/// <summary>
/// Content-addressed files: blobs/sha256/HEX. A blob becomes visible only when it is complete, synced and verified.
/// Thread-safe: concurrent writes of the same blob are harmless.
/// </summary>
public sealed class BlobStore
{
    private const string Partial = ".partial";

    private readonly string _folder;
    private readonly string _ingest;
    private readonly Lock _gate = new();
    private readonly ContentLeases _leases = new();

    /// <param name="root">Directory of this store; created if it does not exist.</param>
    public BlobStore(string root)
    {
        _folder = Path.Combine(root, "sha256");
        _ingest = Path.Combine(root, "ingest");
        Directory.CreateDirectory(_folder);
        Directory.CreateDirectory(_ingest);
        foreach (var leftover in Directory.EnumerateFiles(_ingest).Where(file => OwnNames.IsUnique(file)))
        {
            File.Delete(leftover);
        }
    }

    public bool Contains(Digest digest) => File.Exists(PathOf(digest));

    public long SizeOf(Digest digest) => new FileInfo(PathOf(digest)).Length;

    /// <exception cref="FileNotFoundException">The blob does not exist.</exception>
    public FileStream OpenRead(Digest digest) =>
        new(
            PathOf(digest),
            new FileStreamOptions
            {
                Mode = FileMode.Open,
                Access = FileAccess.Read,
                Share = FileShare.Read | FileShare.Delete,
                BufferSize = 0,
            }
        );

    /// <summary>Reads a small blob and verifies its digest.</summary>
    /// <exception cref="InvalidDataException">The blob is larger than <paramref name="limit"/>, corrupt or unreadable.</exception>
    /// <exception cref="FileNotFoundException">The blob does not exist.</exception>
    public byte[] Read(Digest digest, int limit)
    {
        try
        {
            using var file = OpenRead(digest);
            if (file.Length > limit)
            {
                throw new InvalidDataException($"blob {digest} has {file.Length} bytes; the limit is {limit}");
            }

            var content = new byte[file.Length];
            file.ReadExactly(content);
            return Digest.Of(content) == digest ? content : throw new InvalidDataException($"blob {digest} is corrupt on disk");
        }
        catch (Exception e) when (e is IOException and not FileNotFoundException or UnauthorizedAccessException)
        {
            throw new InvalidDataException($"blob {digest} cannot be read: {e.Message}", e);
        }
    }

    public Digest Write(ReadOnlySpan<byte> content)
    {
        var digest = Digest.Of(content);
        if (!Contains(digest))
        {
            using var ingest = Begin(content.Length);
            ingest.Append(content);
            ingest.Commit(digest);
        }

        return digest;
    }

    /// <summary>Begins a blob that is written in chunks. Disposing it without a commit discards it.</summary>
    public BlobIngest Begin(long limit) => new(Path.Combine(_ingest, Guid.NewGuid().ToString("N")), _folder, limit);

    /// <summary>
    /// Returns the path of the partial download of <paramref name="digest"/>, which can be resumed even after a
    /// restart.
    /// </summary>
    public string PartialPath(Digest digest) => Path.Combine(_ingest, digest.Hex + Partial);

    /// <summary>Moves a finished download into the store. The caller has verified its digest.</summary>
    public void CommitPartial(Digest digest) => CommitPartial(digest, PartialPath(digest));

    /// <inheritdoc cref="CommitPartial(Digest)"/>
    public void CommitPartial(Digest digest, string path)
    {
        using (var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite))
        {
            DurableFile.Sync(file);
        }

        Place(path, PathOf(digest));
    }

    /// <summary>
    /// Renames a synced file to the name of its blob. Removes a directory of that name, which file system damage may
    /// have left.
    /// </summary>
    internal static void Place(string synced, string path)
    {
        if (Directory.Exists(path))
        {
            Tree.Delete(path);
        }

        DurableFile.Replace(synced, path);
    }

    /// <summary>Returns the blobs and partial downloads without leases.</summary>
    public IReadOnlyList<BlobFile> Unleased()
    {
        lock (_gate)
        {
            return [.. Files(_folder, "").Concat(Files(_ingest, Partial)).Where(file => !_leases.Contains(file.Digest))];
        }
    }

    /// <summary>
    /// Deletes a file returned by <see cref="Unleased"/>. Returns the number of bytes freed; 0 if it has been leased
    /// since.
    /// </summary>
    internal long Delete(BlobFile file)
    {
        lock (_gate)
        {
            if (_leases.Contains(file.Digest))
            {
                return 0;
            }

            File.Delete(file.IsPartial ? PartialPath(file.Digest) : PathOf(file.Digest));
            return file.Size;
        }
    }

    private static IEnumerable<BlobFile> Files(string folder, string suffix)
    {
        foreach (var file in new DirectoryInfo(folder).EnumerateFiles("*" + suffix))
        {
            if (Digest.TryParseHex(file.Name[..^suffix.Length], out var digest) && file.Exists)
            {
                yield return new BlobFile(digest, suffix.Length > 0, file.Length, new DateTimeOffset(file.LastWriteTimeUtc, TimeSpan.Zero));
            }
        }
    }

    /// <summary>Deletes a partial download unless the blob is leased.</summary>
    public void TryDropPartial(Digest digest)
    {
        lock (_gate)
        {
            if (!_leases.Contains(digest))
            {
                File.Delete(PartialPath(digest));
            }
        }
    }

    /// <summary>Protects blobs, present or future, from deletion until <see cref="Release"/>.</summary>
    public void Lease(IEnumerable<Digest> digests)
    {
        lock (_gate)
        {
            _leases.Add(digests);
        }
    }

    public void Release(IEnumerable<Digest> digests)
    {
        lock (_gate)
        {
            _leases.Remove(digests);
        }
    }

    /// <summary>Deletes a blob if it exists and is not leased.</summary>
    public void TryDelete(Digest digest)
    {
        lock (_gate)
        {
            if (!_leases.Contains(digest))
            {
                File.Delete(PathOf(digest));
            }
        }
    }

    public IEnumerable<Digest> All()
    {
        foreach (var file in Directory.EnumerateFiles(_folder))
        {
            if (Digest.TryParseHex(Path.GetFileName(file), out var digest))
            {
                yield return digest;
            }
        }
    }

    /// <summary>Sets the time of the last write, so that <see cref="Sweep"/> keeps the blob. Returns false if it does not exist.</summary>
    public bool TryTouch(Digest digest, DateTimeOffset now)
    {
        lock (_gate)
        {
            if (!Contains(digest))
            {
                return false;
            }

            File.SetLastWriteTimeUtc(PathOf(digest), now.UtcDateTime);
            return true;
        }
    }

    /// <summary>Deletes a blob, unless it is leased or has been written or touched since <see cref="WrittenAt"/>.</summary>
    public void DeleteIfWrittenAt(Digest digest, DateTimeOffset written)
    {
        lock (_gate)
        {
            if (!_leases.Contains(digest) && WrittenAt(digest) == written)
            {
                File.Delete(PathOf(digest));
            }
        }
    }

    /// <summary>
    /// Deletes blobs and partial downloads that are not needed, not leased, and were last written before a time.
    /// </summary>
    public void Sweep(Func<Digest, bool> isNeeded, DateTimeOffset before)
    {
        foreach (var file in Unleased().Where(file => !isNeeded(file.Digest)))
        {
            lock (_gate)
            {
                var path = file.IsPartial ? PartialPath(file.Digest) : PathOf(file.Digest);
                if (!_leases.Contains(file.Digest) && File.GetLastWriteTimeUtc(path) < before.UtcDateTime)
                {
                    File.Delete(path);
                }
            }
        }
    }

    /// <summary>Shares the file of a blob with another store. Returns false if that lacks it, or the file system cannot.</summary>
    public bool TryLink(BlobStore other, Digest digest)
    {
        var name = System.Text.Encoding.ASCII.GetBytes(digest.Hex);
        try
        {
            using var source = DirectoryCalls.OpenRoot(other._folder);
            using var target = DirectoryCalls.OpenRoot(_folder);
            DirectoryCalls.MakeHardLink(source, name, target, name);
        }
        catch (IOException)
        {
            return false;
        }

        DurableFile.SyncDirectory(_folder);
        return true;
    }

    public DateTimeOffset WrittenAt(Digest digest) => new(File.GetLastWriteTimeUtc(PathOf(digest)), TimeSpan.Zero);

    private string PathOf(Digest digest) => Path.Combine(_folder, digest.Hex);
}

/// <param name="IsPartial">True for an interrupted download.</param>
/// <param name="Size">Size in bytes.</param>
public readonly record struct BlobFile(Digest Digest, bool IsPartial, long Size, DateTimeOffset Written);

using System.Text;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>
/// The files of an image archive. They are written to the blob store as they arrive because the archive's index comes
/// last.
/// </summary>
internal sealed class ArchiveContents(BlobStore blobs, DiskReserve reserve) : IDisposable
{
    /// <summary>Maximum number of files in an image archive.</summary>
    private const int MaxFiles = 100_000;

    /// <summary>Maximum size in bytes of all names and targets of links, which stay in memory.</summary>
    private const int MaxNames = 16 << 20;

    private readonly Dictionary<string, Digest> _files = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _links = new(StringComparer.Ordinal);
    private readonly List<Digest> _leased = [];
    private int _members;
    private long _names;

    /// <summary>All blobs written so far. They are leased until disposal.</summary>
    public IReadOnlyList<Digest> Blobs => _leased;

    /// <exception cref="InvalidDataException">The stream is not a tar archive or is truncated.</exception>
    public void Read(Stream archive, CancellationToken cancellation)
    {
        using var plain = Decompression.Open(archive);
        var reader = new TarReader(plain);
        while (reader.Next() is { } entry)
        {
            cancellation.ThrowIfCancellationRequested();
            Take(reader, entry);
        }
    }

    /// <summary>Returns the digest of a file; <c>null</c> if the archive does not contain it.</summary>
    public Digest? Find(string name)
    {
        for (var depth = 0; depth < 8; depth++)
        {
            if (_files.TryGetValue(name, out var digest))
            {
                return digest;
            }

            if (!_links.TryGetValue(name, out name!))
            {
                return null;
            }
        }

        return null;
    }

    /// <exception cref="InvalidDataException">The archive does not contain the file.</exception>
    public Digest Required(string name) => Find(name) ?? throw new InvalidDataException($"invalid archive: {name} is missing");

    /// <summary>Adds a blob that the archive does not contain.</summary>
    public Digest Add(byte[] content)
    {
        Lease(Digest.Of(content));
        return blobs.Write(content);
    }

    public void Dispose() => blobs.Release(_leased);

    private void Take(TarReader reader, TarEntry entry)
    {
        var name = Encoding.UTF8.GetString(ArchivePath.Clean(entry.Name));
        if (entry.Type != TarEntryType.Directory && ++_members > MaxFiles)
        {
            throw new InvalidDataException($"invalid archive: more than {MaxFiles} files");
        }

        if ((_names += entry.Name.Length + entry.LinkName.Length) > MaxNames)
        {
            throw new InvalidDataException($"invalid archive: the names of its files exceed the limit of {MaxNames} bytes");
        }

        switch (entry.Type)
        {
            case TarEntryType.File:
                _files[name] = Ingest(reader, entry);
                break;

            // Old archives contain repeated layers as links to the first one.
            case TarEntryType.SymbolicLink:
                var folder = name.Contains('/') ? name[..(name.LastIndexOf('/') + 1)] : "";
                _links[name] = Encoding.UTF8.GetString(ArchivePath.Clean([.. Encoding.UTF8.GetBytes(folder), .. entry.LinkName]));
                break;
            case TarEntryType.HardLink:
                _links[name] = Encoding.UTF8.GetString(ArchivePath.Clean(entry.LinkName));
                break;
        }
    }

    private Digest Ingest(TarReader reader, TarEntry entry)
    {
        reserve.Require(entry.Size);
        using var ingest = blobs.Begin(entry.Size);
        for (var chunk = reader.ReadContent(); !chunk.IsEmpty; chunk = reader.ReadContent())
        {
            reserve.Take(chunk.Length);
            ingest.Append(chunk);
        }

        return ingest.Commit(Lease);
    }

    private void Lease(Digest digest)
    {
        blobs.Lease([digest]);
        _leased.Add(digest);
    }
}

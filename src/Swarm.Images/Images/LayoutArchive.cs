using System.Text;
using System.Text.Json;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Writes the tar archive of an OCI layout (OCI image-spec, image-layout.md). The caller leases the blobs.</summary>
internal sealed class LayoutArchive(BlobStore blobs)
{
    private const int ChunkSize = 256 * 1024;

    private readonly List<Descriptor> _entries = [];
    private readonly List<ArchiveImage> _dockerEntries = [];
    private readonly List<Digest> _blobs = [];
    private readonly Dictionary<Digest, TarTime> _created = [];

    /// <summary>Adds an image or an index to index.json, once for each name.</summary>
    public void Add(Descriptor root, IReadOnlyList<ImageReference> names)
    {
        _blobs.AddRange(ManifestTree.Blobs(blobs, root).Select(blob => Digest.Parse(blob.Digest)));
        _entries.AddRange(
            names.Count == 0
                ? [root]
                : names.Select(name =>
                    root with
                    {
                        Annotations = new Dictionary<string, string>(root.Annotations ?? [])
                        {
                            [ImageLoader.ImageName] = name.Canonical,
                            [ImageLoader.RefName] = name.Tag!,
                        },
                    }
                )
        );
    }

    /// <summary>Adds an image to Docker's manifest.json.</summary>
    /// <param name="parent">Id of the parent image, if the archive contains it.</param>
    public void AddForDocker(StoredImage image, IEnumerable<ImageReference> names, Digest? parent)
    {
        // Like Docker, use the creation time of the image for its configuration and 0 for all other files.
        _created[image.Id] = new TarTime(image.Document.Created?.ToUnixTimeSeconds() ?? 0);
        _blobs.AddRange(image.Blobs);
        _dockerEntries.Add(
            new ArchiveImage
            {
                Config = ImageLoader.BlobName(image.Id),
                RepoTags = [.. names.Select(name => name.Familiar)],
                Layers = [.. image.Manifest.Layers!.Select(layer => ImageLoader.BlobName(Digest.Parse(layer.Digest)))],
                Parent = parent?.ToString(),
            }
        );
    }

    /// <summary>Writes the archive. Blocking.</summary>
    public void WriteTo(Stream output, CancellationToken cancellation)
    {
        var writer = new TarWriter(output);
        WriteFolder(writer, "blobs");
        WriteFolder(writer, "blobs/sha256");
        foreach (var blob in _blobs.Distinct())
        {
            WriteBlob(writer, blob, cancellation);
        }

        var index = new Manifest
        {
            SchemaVersion = 2,
            MediaType = MediaTypes.OciIndex,
            Manifests = _entries,
        };
        writer.Write(Entry("index.json"), index.ToJson());
        if (_dockerEntries.Count > 0)
        {
            writer.Write(Entry("manifest.json"), JsonSerializer.SerializeToUtf8Bytes(_dockerEntries, ImageJson.Default.ListArchiveImage));
        }

        writer.Write(Entry("oci-layout"), JsonSerializer.SerializeToUtf8Bytes(new LayoutMarker("1.0.0"), ImageJson.Default.LayoutMarker));
        writer.Finish();
    }

    private void WriteBlob(TarWriter writer, Digest blob, CancellationToken cancellation)
    {
        using var file = blobs.OpenRead(blob);
        writer.Write(Entry(ImageLoader.BlobName(blob)) with { Size = file.Length, Modified = _created.GetValueOrDefault(blob) });
        var chunk = new byte[ChunkSize];
        for (int length; (length = file.Read(chunk)) > 0; )
        {
            cancellation.ThrowIfCancellationRequested();
            writer.WriteContent(chunk.AsSpan(0, length));
        }
    }

    private static void WriteFolder(TarWriter writer, string name) =>
        writer.Write(Entry(name) with { Type = TarEntryType.Directory, Mode = 0b111_101_101 });

    private static TarEntry Entry(string name) =>
        new()
        {
            Type = TarEntryType.File,
            Name = Encoding.ASCII.GetBytes(name),
            Mode = 0b110_100_100,
        };
}

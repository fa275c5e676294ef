using System.Collections.Immutable;
using System.Text.Json;
using Swarm.Images.Layers;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Reads and writes images.json, the index of images and names. Updates replace the whole file atomically.</summary>
internal sealed class ImageIndex(string path)
{
    /// <summary>Whether a damaged index has been kept, which may name blobs and layers that this one does not.</summary>
    internal bool WasDamaged => Directory.EnumerateFiles(Path.GetDirectoryName(path)!, DamagedFile.Pattern).Any();

    /// <param name="unreadable">Called for each image with missing or corrupt files. The result omits these images.</param>
    internal ImageState Read(BlobStore blobs, Action<Exception, string> unreadable)
    {
        if (DamagedFile.ReadOrKeep(path, ImageJson.Default.IndexFile, IsValid) is not { } file)
        {
            return ImageState.Empty;
        }

        var images = ImmutableDictionary.CreateBuilder<Digest, StoredImage>();
        foreach (var entry in file.Images)
        {
            try
            {
                var image = StoredImage.Read(blobs, Digest.Parse(entry.Manifest)) with
                {
                    Tagged = entry.Tagged,
                    Parent = entry.Parent is null ? null : Digest.Parse(entry.Parent),
                    MadeHere = entry.MadeHere,
                    UsedByBuild = entry.UsedByBuild,
                    Index = entry.Index is null ? null : Digest.Parse(entry.Index),
                };
                images.Add(image.Id, image);
            }
            catch (Exception e) when (e is InvalidDataException or FileNotFoundException)
            {
                unreadable(e, entry.Id);
            }
        }

        var indexes = ImmutableDictionary.CreateBuilder<Digest, StoredIndex>();
        var indexNames = ImmutableDictionary.CreateBuilder<string, Digest>();
        foreach (var entry in file.Indexes ?? [])
        {
            try
            {
                var index = StoredIndex.Read(blobs, Digest.Parse(entry.Digest));
                indexes[index.Digest] = index with
                {
                    Primary = Digest.Parse(entry.Primary),
                    Pushed = entry.Pushed is null ? null : Digest.Parse(entry.Pushed),
                };
                entry.Names.ForEach(name => indexNames[name] = index.Digest);
            }
            catch (Exception e) when (e is InvalidDataException or FileNotFoundException)
            {
                unreadable(e, entry.Digest);
            }
        }

        return new ImageState(
            images.ToImmutable(),
            file.References.ToImmutableSortedDictionary(pair => pair.Key, pair => Digest.Parse(pair.Value), StringComparer.Ordinal)
        )
        {
            RegistryTags = [.. file.RegistryTags ?? TagsWithDigest(file.References)],
            UnrecordedTags = (file.UnrecordedTags ?? []).Intersect(file.References.Keys).ToImmutableDictionary(tag => tag, _ => 0L),
            Indexes = indexes.ToImmutable(),
            IndexNames = indexNames.ToImmutable(),
        };
    }

    private static bool IsValid(IndexFile file) =>
        file is { Images: not null, References: not null } && file.References.Values.All(id => Digest.TryParse(id, out _));

    /// <summary>Returns the tags whose image also has a digest in the same repository, as after a pull or a push.</summary>
    private static IEnumerable<string> TagsWithDigest(SortedDictionary<string, string> references)
    {
        var names = references.Select(pair => (Name: ImageReference.Parse(pair.Key), Id: pair.Value)).ToList();
        var pulled = names.Where(one => one.Name.Digest is not null).Select(one => (one.Name.Name, one.Id)).ToHashSet();
        return names.Where(one => one.Name.Digest is null && pulled.Contains((one.Name.Name, one.Id))).Select(one => one.Name.Canonical);
    }

    internal void Write(ImageState state)
    {
        var file = new IndexFile
        {
            RegistryTags = [.. state.RegistryTags.Where(state.References.ContainsKey).Order(StringComparer.Ordinal)],
            UnrecordedTags = state.UnrecordedTags.IsEmpty ? null : [.. state.UnrecordedTags.Keys.Order(StringComparer.Ordinal)],
            Indexes = state.IndexNames.IsEmpty
                ? null
                :
                [
                    .. state
                        .IndexNames.GroupBy(pair => pair.Value, pair => pair.Key)
                        .Select(names => new IndexEntry(
                            names.Key.ToString(),
                            state.Indexes[names.Key].Primary.ToString(),
                            [.. names],
                            state.Indexes[names.Key].Pushed?.ToString()
                        )),
                ],
        };
        file.Images.AddRange(
            state.Images.Values.Select(image => new IndexImage(
                image.Id.ToString(),
                image.ManifestDigest.ToString(),
                image.Tagged,
                image.Parent?.ToString(),
                image.MadeHere,
                image.Index?.ToString(),
                image.UsedByBuild
            ))
        );
        foreach (var (name, id) in state.References)
        {
            file.References.Add(name, id.ToString());
        }

        DurableFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(file, ImageJson.Default.IndexFile));
    }
}

using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>
/// Rewrites an image or an index for another form of the same layers, such as the compressed one. This changes the digests
/// of the manifests, so attestations get the new digest as their subject. Whatever needs no change keeps its digest.
/// </summary>
/// <param name="content">Receives the new manifests.</param>
/// <param name="layersOf">Returns the new layers of an image, lowest first.</param>
internal sealed class LayerReplacement(BlobStore blobs, ImageExport content, Func<StoredImage, Task<List<Descriptor>>> layersOf)
{
    public async Task<Descriptor> RunAsync(Descriptor root)
    {
        var index = ManifestTree.Read(blobs, root);
        if (index.Manifests is not { } entries)
        {
            return await ImageAsync(root);
        }

        var replaced = new List<Descriptor>();
        foreach (var entry in entries)
        {
            replaced.Add(Attestation.IsAttestation(entry) ? entry : await ImageAsync(entry));
        }

        var changes = entries
            .Zip(replaced)
            .Where(pair => pair.First.Digest != pair.Second.Digest)
            .DistinctBy(pair => pair.First.Digest)
            .ToDictionary(pair => pair.First.Digest, pair => pair.Second);
        if (changes.Count == 0)
        {
            return root;
        }

        replaced = replaced.ConvertAll(entry =>
            entry.Annotations?.GetValueOrDefault(Attestation.SubjectAnnotation) is { } before && changes.TryGetValue(before, out var after)
                ? Reattest(entry, Digest.Parse(before), after)
                : entry
        );
        return Replace(root, index with { MediaType = MediaTypes.OciIndex, Manifests = replaced });
    }

    private async Task<Descriptor> ImageAsync(Descriptor manifest)
    {
        var image = StoredImage.Read(blobs, Digest.Parse(manifest.Digest));
        var layers = await layersOf(image);
        return layers.Select(layer => layer.Digest).SequenceEqual(image.Manifest.Layers!.Select(layer => layer.Digest))
            ? manifest
            : Replace(manifest, (image.Manifest with { Layers = layers }).ToOci());
    }

    private Descriptor Reattest(Descriptor entry, Digest before, Descriptor subject)
    {
        var statements = (ManifestTree.Read(blobs, entry).Layers ?? []).ConvertAll(layer =>
        {
            if (layer.MediaType != Attestation.MediaType)
            {
                return layer;
            }

            var statement = blobs.Read(Digest.Parse(layer.Digest), Attestation.MaxSize);
            var changed = content.Add(Attestation.ReplaceSubject(statement, before, Digest.Parse(subject.Digest)), layer.MediaType);
            return changed with { Annotations = layer.Annotations };
        });
        return Attestation.Entry(content.AddStatements(statements), subject);
    }

    /// <summary>Stores a manifest. Its descriptor keeps the platform and the annotations of the old one.</summary>
    private Descriptor Replace(Descriptor old, Manifest manifest) =>
        content.Add(manifest) with
        {
            Platform = old.Platform,
            Annotations = old.Annotations,
        };
}

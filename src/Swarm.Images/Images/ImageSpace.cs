using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Measures the room that images take on the disk. Each layer is there twice: unpacked, and as its blob.</summary>
public sealed class ImageSpace(ImageState state, LayerStore layers)
{
    public ImageState State => state;

    /// <summary>Returns the bytes of some images. What they share counts once.</summary>
    public long SizeOf(params IEnumerable<StoredImage> images) => images.SelectMany(PartsOf).Distinct().Sum(part => part.Size);

    /// <summary>Returns the images that `docker images` lists, newest first, with the bytes that they share among them.</summary>
    public IEnumerable<(Image Image, long Size, long Shared)> List()
    {
        var listed = state
            .Images.Values.Select(stored => (Image: stored.ToImage(state, layers), Parts: PartsOf(stored)))
            .Where(one => !one.Image.IsBuildStep)
            .ToList();
        var uses = listed.SelectMany(one => one.Parts).CountBy(part => part).ToDictionary();
        return from one in listed
            orderby one.Image.Created descending
            select (one.Image, one.Parts.Sum(part => part.Size), one.Parts.Where(part => uses[part] > 1).Sum(part => part.Size));
    }

    public IEnumerable<ImagePart> PartsOf(StoredImage image) =>
        [
            .. image.Chain.Select(id => new ImagePart(id, IsBlob: false, layers.Find(id)?.Size ?? 0)),
            .. (image.Manifest.Layers ?? []).Select(blob => new ImagePart(Digest.Parse(blob.Digest), IsBlob: true, blob.Size)).Distinct(),
        ];
}

/// <summary>An unpacked layer, or the blob of one.</summary>
public readonly record struct ImagePart(Digest Id, bool IsBlob, long Size);

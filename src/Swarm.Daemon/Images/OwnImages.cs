using Swarm.Images.Images;
using Swarm.Manager.Operations.Images;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Images;

/// <summary>Shows the engine's images to this node's manager.</summary>
internal sealed class OwnImages(ImageStore images) : IOwnImages
{
    public long Version => images.State.Version;

    public IReadOnlyDictionary<string, long> UnrecordedTags =>
        images.State.UnrecordedTags.ToDictionary(pair => ImageReference.Parse(pair.Key).Familiar, pair => pair.Value);

    public FindImageResponse Find(string reference) =>
        images.Sharing.Find(reference) is { } image
            ? new FindImageResponse
            {
                Reference = image.Reference,
                IsFromRegistry = image.IsFromRegistry,
                Created = image.Created,
                Os = image.Os,
                Architecture = image.Architecture,
            }
            : new FindImageResponse();

    public string? OwnDigestOf(string tag) => images.Sharing.OwnDigestOf(tag);

    public void MarkRecorded(string tag, long version) =>
        images.MarkRecorded(new Dictionary<string, long> { [ImageReference.Parse(tag).Canonical] = version });

    public PinnedImage? TryPin(string id)
    {
        if (images.TryPin(id) is not var (image, pin))
        {
            return null;
        }

        var platform = new Model.Platform { Os = image.Document.Os ?? "linux", Architecture = image.Document.Architecture ?? "" };
        return new($"{image.ManifestDigest}", platform, pin);
    }

    /// <param name="isNewManager">What a node has tagged before it became a manager must not replace the tags of its cluster.</param>
    internal TagRecorder StartRecording(bool isNewManager, Func<TagRecorder> create)
    {
        if (isNewManager)
        {
            images.MarkRecorded(images.State.UnrecordedTags);
        }

        var recorder = create();
        images.TagRecorder = recorder.RecordAsync;
        return recorder;
    }

    internal void StopRecording() => images.TagRecorder = null;
}

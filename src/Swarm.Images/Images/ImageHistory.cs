using Swarm.Images.Layers;

namespace Swarm.Images.Images;

/// <summary>An entry of the image history.</summary>
/// <param name="Id">Id of the image for the newest entry and for entries built on this node; "&lt;missing&gt;" for others.</param>
public sealed record ImageHistory(
    string Id,
    DateTimeOffset? Created,
    string CreatedBy,
    string Comment,
    long Size,
    IReadOnlyList<string> Tags
)
{
    private const string Missing = "<missing>";

    internal static IReadOnlyList<ImageHistory> Of(StoredImage stored, ImageState state, LayerStore layers)
    {
        var steps = new List<ImageHistory>();
        var layer = 0;
        foreach (var step in (stored.Document.History ?? []).OfType<HistorySection>())
        {
            var size = step.EmptyLayer || layer >= stored.Chain.Count ? 0 : layers.Find(stored.Chain[layer++])?.Size ?? 0;
            steps.Add(new ImageHistory(Missing, step.Created, step.CreatedBy ?? "", step.Comment ?? "", size, []));
        }

        // The newest entry is the image itself. Each local parent image is the entry at which it was created.
        for (
            var image = stored;
            image is not null && steps.Count > 0;
            image = image.Parent is { } parent ? state.Images.GetValueOrDefault(parent) : null
        )
        {
            var at = image == stored ? steps.Count - 1 : (image.Document.History?.Count ?? 0) - 1;
            if (at < 0 || at >= steps.Count)
            {
                break;
            }

            // A dated copy and its parent end at the same entry.
            if (steps[at].Id != Missing)
            {
                continue;
            }

            steps[at] = steps[at] with
            {
                Id = image.Id.ToString(),
                Tags = [.. state.NamesOf(image.Id).Where(name => name.Digest is null).Select(name => name.Familiar)],
            };
        }

        steps.Reverse();
        return steps;
    }
}

/// <summary>Additional details for `docker image inspect`.</summary>
public sealed class ImageDetails
{
    internal ImageDetails(Image image, StoredImage stored, LayerStore layers)
    {
        Image = image;
        RawConfig = stored.Document.Config;
        Author = stored.Document.Author ?? "";
        Comment = stored.Document.Comment ?? "";
        DockerVersion = stored.Document.DockerVersion ?? "";
        Variant = stored.Document.Variant;
        Tagged = stored.Tagged;
        LayerPaths = [.. stored.Chain.Reverse().Select(id => layers.Find(id)?.Path ?? "")];
    }

    public Image Image { get; }

    /// <summary>The unmodified `config` object of the image configuration; may be undefined.</summary>
    public System.Text.Json.JsonElement RawConfig { get; }
    public string Author { get; }
    public string Comment { get; }
    public string DockerVersion { get; }
    public string? Variant { get; }
    public DateTimeOffset? Tagged { get; }

    /// <summary>Directories of the extracted layers, topmost first.</summary>
    public IReadOnlyList<string> LayerPaths { get; }
}

using Swarm.Images.Images;

namespace Swarm.Api.Images;

/// <summary>Converts what the image store reports to the types of the API.</summary>
internal static class ImageMapping
{
    public static List<ImageDeleteItem> ToWire(IEnumerable<ImageDeletion> deletions) =>
        [.. deletions.Select(deletion => new ImageDeleteItem(deletion.Untagged, deletion.Deleted))];

    public static ProgressLine ToWire(PullProgress step) =>
        new()
        {
            Status = step.Status,
            Id = step.Id.Length > 0 ? step.Id : null,
            Detail = step.Id.Length > 0 ? new ProgressDetail(step.Current, step.Total) : null,
        };
}

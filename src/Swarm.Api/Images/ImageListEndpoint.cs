using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Api.Images;

internal static class ImageListEndpoint
{
    private static readonly ApiVersion FirstWithContainerCounts = new(1, 51);

    public static Task ListAsync(HttpContext context, ImageStore images, IImageUse use, TimeProvider time)
    {
        var version = context.ApiVersion();
        var counts = version >= FirstWithContainerCounts;
        var filters = Filters.Read(context, "reference", "dangling", "label", "before", "since", "until");
        var all = context.QueryBool("all");
        var shared = context.QueryBool("shared-size");
        var until =
            filters["until"].Count == 0 ? (DateTimeOffset?)null : filters["until"].Min(text => TimeFilter.Parse(text, time.GetUtcNow()));
        var before = Newest(filters["before"], images);
        var since = Newest(filters["since"], images);
        var patterns = filters["reference"].Select(ReferencePattern.Parse).ToList();
        var dangling = filters.Bool("dangling");
        var summaries = new List<ImageSummary>();
        foreach (var image in images.List())
        {
            if (!all && image.IsBuildStep)
            {
                continue;
            }

            var tags = image.RepoTags.Where(tag => patterns.Count == 0 || patterns.Exists(pattern => pattern.Matches(tag))).ToList();
            var digests = image.RepoDigests.Where(name => patterns.Count == 0 || patterns.Exists(one => one.Matches(name))).ToList();
            if (
                (patterns.Count > 0 && tags.Count + digests.Count == 0)
                || (dangling is { } expected && expected != image.RepoTags.IsEmpty)
                || !filters.ExactLabels("label", image.Config.Labels)
                || (before is not null && !(image.Created < before))
                || (since is not null && !(image.Created > since))
                || (until is not null && !(image.Created < until))
            )
            {
                continue;
            }

            var summary = new ImageSummary
            {
                Id = image.Id,
                ParentId = image.Parent,
                SharedSize = shared ? images.SharedSize(image.Id) : -1,
                RepoTags = tags,
                RepoDigests = digests,
                Created = image.Created?.ToUnixTimeSeconds() ?? 0,
                Size = image.Size,
                Labels = image.Config.Labels,
                Containers = counts ? use.UsersOf(image.Id).Count : -1,
            };
            summaries.Add(LegacyImageClients.AdaptListed(summary, version));
        }

        return context.WriteJsonAsync(summaries, ImageWireJson.Default.ListImageSummary);
    }

    public static async Task PruneAsync(HttpContext context, ImageStore images, IImageUse use, TimeProvider time)
    {
        var filters = Filters.Read(context, "dangling", "label", "label!", "until");
        var until = Until(filters, time);
        var all = filters.Bool("dangling") == false;
        var (deleted, bytes) = images.Prune(all, Matches, use);
        if (filters["label"].Count == 0 && filters["label!"].Count == 0)
        {
            bytes += images.PruneLeftovers(until ?? DateTimeOffset.MaxValue);
        }

        await images.RecordTagsAsync(context.RequestAborted);
        await context.WriteJsonAsync(
            new ImagePruneResponse(deleted.Count == 0 ? null : ImageMapping.ToWire(deleted), bytes),
            ImageWireJson.Default.ImagePruneResponse
        );

        bool Matches(Image image) =>
            filters.ExactLabels("label", image.Config.Labels)
            && filters["label!"].All(label => !Filters.HasLabels([label], image.Config.Labels))
            && (until is null || image.Created < until);
    }

    private static DateTimeOffset? Until(Filters filters, TimeProvider time) =>
        filters["until"] switch
        {
            { Count: 0 } => null,
            { Count: 1 } only => TimeFilter.Parse(only.First(), time.GetUtcNow()),
            _ => throw EngineException.BadRequest("more than one until filter specified"),
        };

    private static DateTimeOffset? Newest(IReadOnlyCollection<string> names, ImageStore images) =>
        names.Count == 0 ? null : names.Max(name => images.Inspect(name).Image.Created ?? DateTimeOffset.UnixEpoch);
}

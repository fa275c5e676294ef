using Swarm.Api.Client;

namespace Swarm.Cli.Migration;

/// <summary>Streams the tagged images of one engine to another. A tag that the target has is never moved.</summary>
internal sealed class ImageImport(ImportRun run)
{
    public async Task RunAsync()
    {
        var present = (await run.Target.ImagesAsync(run.Cancellation)).SelectMany(image => image.RepoTags ?? []).ToHashSet();
        foreach (var image in await run.Source.ImagesAsync(run.Cancellation))
        {
            // Engines before API 1.43 list an image without tags as <none>:<none>.
            var tags = (image.RepoTags ?? []).Where(tag => tag is not ("<none>:<none>" or VolumeImport.EmptyImage)).ToList();
            foreach (var tag in tags.Where(present.Contains))
            {
                await run.KeepAsync("image", tag);
            }

            if (tags.FindAll(tag => !present.Contains(tag)) is { Count: > 0 } missing)
            {
                await run.CopyAsync("image", string.Join(", ", missing), () => CopyAsync(missing));
            }
        }
    }

    private async Task CopyAsync(List<string> tags)
    {
        var query = new QueryString().AddEach("names", tags);
        using var response = await run.Source.RequestAsync(HttpMethod.Get, "/images/get" + query, run.Cancellation);
        await run.Target.LoadImagesAsync(await response.Content.ReadAsStreamAsync(run.Cancellation), run.Cancellation);
    }
}

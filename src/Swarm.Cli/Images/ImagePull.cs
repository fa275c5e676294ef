using Swarm.Api.Client;
using Swarm.Cli.Output;

namespace Swarm.Cli.Images;

internal static class ImagePull
{
    /// <param name="progress">Where the progress is shown.</param>
    public static async Task RunAsync(
        Session session,
        string image,
        string platform,
        TextWriter progress,
        CancellationToken cancellation,
        bool allTags = false
    )
    {
        var digest = image.IndexOf('@', StringComparison.Ordinal);
        var (repository, tag) = digest < 0 ? ImageName.Split(image) : (ImageName.Split(image[..digest]).Repository, image[(digest + 1)..]);
        var query = new QueryString()
            .Add("fromImage", repository)
            .Add(
                "tag",
                allTags ? null
                    : tag.Length > 0 ? tag
                    : "latest"
            )
            .Add("platform", platform.Length > 0 ? platform : null);
        var messages = session.Engine.FollowProgressAsync(
            "/images/create" + query,
            cancellation,
            registryAuth: session.Configuration.Credentials.For(image)
        );
        await new ProgressDisplay(progress, session.Streams.IsTerminal ? session.Streams.Columns : null).ShowAsync(messages);
    }
}

using Swarm.Api.Client;
using Swarm.Api.Images;
using Swarm.Cli.Output;
using Swarm.Images.Images;

namespace Swarm.Cli.Images;

internal static class PushCommand
{
    /// <summary>An empty JSON object in Base64. The API requires credentials even if there are none.</summary>
    private const string NoCredentials = "e30=";

    public static Command Create()
    {
        var flags = new FlagSet();
        var allTags = flags.Switch("all-tags", 'a', "Push all tags of the repository");
        var platform = flags.Text("platform", null, "Push the image of one platform only, such as linux/arm64");
        var trust = new ContentTrust(flags);
        var quiet = flags.Switch("quiet", 'q', "Show only the name of the image");
        return new Command("NAME[:TAG]", "Push an image to a registry", flags, ArgumentCount.Exactly(1), async call =>
        {
            var (session, image) = (call.Session, call.Arguments[0]);
            trust.Check();
            var (repository, tag) = ImageName.Split(image);
            if (allTags.Value && tag.Length > 0)
            {
                throw new CommandException("tag can't be used with --all-tags/-a");
            }

            if (!allTags.Value && tag.Length == 0)
            {
                tag = "latest";
                await session.Out.WriteAsync(quiet.Value ? "" : "Using default tag: latest\n");
            }

            var messages = Start(session, repository, tag, PlatformFlag.Parse(platform.Value), call.Cancellation);
            var progress = quiet.Value ? TextWriter.Null : session.RawOut;
            await new ProgressDisplay(progress, session.Streams.IsTerminal ? session.Streams.Columns : null).ShowAsync(messages);
            if (quiet.Value)
            {
                await session.Out.WriteLineAsync(ImageReference.Parse(allTags.Value ? image : ImageName.WithTag(image)).ToString());
            }

            return 0;
        });
    }

    /// <param name="tag">Empty for all tags of the repository.</param>
    public static IAsyncEnumerable<ProgressLine> Start(
        Session session,
        string repository,
        string tag,
        DistributionPlatform? platform,
        CancellationToken cancellation
    )
    {
        var query = new QueryString().Add("tag", tag.Length > 0 ? tag : null).Add("platform", platform);
        var credentials = session.Configuration.Credentials.For(repository) ?? NoCredentials;
        return session.Engine.FollowProgressAsync($"/images/{ApiPath.Segments(repository)}/push{query}", cancellation, null, credentials);
    }
}

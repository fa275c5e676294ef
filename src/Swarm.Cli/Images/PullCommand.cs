using Swarm.Images.Images;

namespace Swarm.Cli.Images;

internal static class PullCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var allTags = flags.Switch("all-tags", 'a', "Pull all tags of the repository");
        var platform = PlatformFlag.WithDefault(flags);
        var trust = new ContentTrust(flags);
        var quiet = flags.Switch("quiet", 'q', "Show only the name of the image");
        return new Command("NAME[:TAG|@DIGEST]", "Pull an image from a registry", flags, ArgumentCount.Exactly(1), async call =>
        {
            var (session, image) = (call.Session, call.Arguments[0]);
            trust.Check(image);
            var hasTag = ImageName.Split(image).Tag.Length > 0 || image.Contains('@', StringComparison.Ordinal);
            if (allTags.Value && hasTag)
            {
                throw new CommandException("tag can't be used with --all-tags/-a");
            }

            if (!allTags.Value && !hasTag && !quiet.Value)
            {
                await session.Out.WriteLineAsync("Using default tag: latest");
            }

            await ImagePull.RunAsync(
                session,
                image,
                platform.Value,
                quiet.Value ? TextWriter.Null : session.RawOut,
                call.Cancellation,
                allTags.Value
            );
            await session.Out.WriteLineAsync(ImageReference.Parse(allTags.Value ? image : ImageName.WithTag(image)).ToString());
            return 0;
        });
    }
}

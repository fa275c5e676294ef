namespace Swarm.Cli.Images;

internal static class RemoveCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var force = flags.Switch("force", 'f', "Remove the image although it is in use or has several names");
        var noPrune = flags.Switch("no-prune", null, "Keep untagged parents");
        flags.Refuse("platform", "strings", "remove the whole image", "");
        return new Command("IMAGE [IMAGE...]", "Remove one or more images", flags, ArgumentCount.AtLeast(1), call =>
            call.RemoveEachAsync(force.Value, async image =>
            {
                var removed = await call.Session.Engine.RemoveImageAsync(image, force.Value, noPrune.Value, call.Cancellation);
                return string.Join(
                    '\n',
                    removed.Select(item => item.Untagged is { Length: > 0 } name ? "Untagged: " + name : "Deleted: " + item.Deleted)
                );
            })
        );
    }
}

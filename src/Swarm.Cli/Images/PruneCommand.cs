using Swarm.Cli.Output;

namespace Swarm.Cli.Images;

internal static class PruneCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var all = flags.Switch("all", 'a', "Remove all unused images, not only untagged ones");
        var filter = flags.Filter(null, "Remove only what matches, such as until=24h");
        var force = flags.Switch("force", 'f', "Do not ask for confirmation");
        return new Command("", "Remove unused images", flags, ArgumentCount.None, call =>
            Prune.RunAsync(
                call,
                force.Value,
                all.Value
                    ? "This will remove all images without at least one container associated to them."
                    : "This will remove all dangling images.",
                () => Prune.ImagesAsync(call, filter.Value, all.Value)
            )
        );
    }
}

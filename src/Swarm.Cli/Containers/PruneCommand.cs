using Swarm.Cli.Output;

namespace Swarm.Cli.Containers;

internal static class PruneCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var filter = flags.Filter(null, "Remove only what matches, such as until=24h");
        var force = flags.Switch("force", 'f', "Do not ask for confirmation");
        return new Command("", "Remove all stopped containers", flags, ArgumentCount.None, call =>
            Prune.RunAsync(call, force.Value, "This will remove all stopped containers.", () => Prune.ContainersAsync(call, filter.Value))
        );
    }
}

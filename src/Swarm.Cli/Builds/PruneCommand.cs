using Swarm.Cli.Output;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Builds;

/// <summary>`docker builder prune`.</summary>
internal static class PruneCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var all = flags.Switch("all", 'a', "Remove all unused build cache, not only what no image needs");
        var filter = flags.Filter(null, "Remove only what matches, such as until=24h");
        var force = flags.Switch("force", 'f', "Do not ask for confirmation");
        var keep = flags.Size("keep-storage", null, "Disk space to keep for the cache");
        return new Command("", "Remove build cache", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            var what = all.Value ? "all build cache" : "all dangling build cache";
            if (
                !force.Value
                && !await session.ConfirmAsync($"WARNING! This will remove {what}. Are you sure you want to continue?", call.Cancellation)
            )
            {
                return 0;
            }

            var space = await Prune.BuildCacheAsync(call, filter.Value, all.Value, keep.Value);
            await session.Out.WriteLineAsync($"Total:\t{HumanUnits.Size(space)}");
            return 0;
        }) { Plugin = ["buildx", "prune"] };
    }
}

using Swarm.Cli.Output;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Host;

/// <summary>`docker system prune`: each kind of object in the order in which it frees the next.</summary>
internal static class PruneCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var all = flags.Switch("all", 'a', "Remove all unused images, not only untagged ones");
        var cluster = flags.Switch("cluster", null, "Prune all nodes of the cluster, but keep the images of services");
        var filter = flags.Filter(null, "Remove only what matches, such as until=24h");
        var force = flags.Switch("force", 'f', "Do not ask for confirmation");
        var volumes = flags.Switch("volumes", null, "Remove anonymous volumes too");
        return new Command("", "Remove unused containers, networks, images and build cache", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            var filters = Prune.WithConfigured(session, filter.Value);
            if (volumes.Value && filters.Any(one => one.StartsWith("until=", StringComparison.Ordinal)))
            {
                throw new CommandException("the \"until\" filter is not supported with \"--volumes\"");
            }

            if (cluster.Value && filters.Count > 0)
            {
                throw new CommandException("\"--filter\" is not supported with \"--cluster\", nor are pruneFilters in config.json");
            }

            if (!force.Value && !await session.ConfirmAsync(Warning(all.Value, volumes.Value, filters, cluster.Value), call.Cancellation))
            {
                return 0;
            }

            if (cluster.Value)
            {
                return await PruneClusterAsync(session, all.Value, volumes.Value, call.Cancellation);
            }

            var space = await Prune.ContainersAsync(call, filters) + await Prune.NetworksAsync(call, filters);
            if (volumes.Value)
            {
                space += await Prune.VolumesAsync(call, filters);
            }

            space += await Prune.ImagesAsync(call, filters, all.Value) + await Prune.BuildCacheAsync(call, filters, all.Value);
            await session.Out.WriteLineAsync($"Total reclaimed space: {HumanUnits.Size(space)}");
            return 0;
        });
    }

    private static async Task<int> PruneClusterAsync(Session session, bool all, bool volumes, CancellationToken cancellation)
    {
        var nodes = await session.Engine.PruneNodesAsync(all, volumes, cancellation);
        foreach (var node in nodes)
        {
            var result = node.Error.Length > 0 ? node.Error : HumanUnits.Size(node.SpaceReclaimed);
            await session.Out.WriteLineAsync(Model.TerminalText.Printable($"{node.Hostname}: {result}"));
        }

        await session.Out.WriteLineAsync($"Total reclaimed space: {HumanUnits.Size(nodes.Sum(node => node.SpaceReclaimed))}");
        return nodes.All(node => node.Error.Length == 0) ? 0 : 1;
    }

    private static string Warning(bool all, bool volumes, IReadOnlyList<string> filters, bool cluster)
    {
        List<string> lines = [cluster ? "all stopped containers, except those of tasks" : "all stopped containers"];
        if (!cluster)
        {
            lines.Add("all networks not used by at least one container");
        }

        if (volumes)
        {
            lines.Add("all anonymous volumes not used by at least one container");
        }

        lines.Add(all ? "all images without at least one container associated to them" : "all dangling images");
        lines.Add(all ? "all build cache" : "unused build cache");
        if (cluster)
        {
            lines.Add("the same on all other nodes of the cluster, but no image of a service");
        }

        var restriction = filters.Count > 0 ? $"\n  Items to be pruned will be filtered with:\n  - {string.Join("\n  - ", filters)}\n" : "";
        return $"WARNING! This will remove:\n  - {string.Join("\n  - ", lines)}\n{restriction}\nAre you sure you want to continue?";
    }
}

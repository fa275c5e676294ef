using Swarm.Contracts.Values;

namespace Swarm.Cli.Output;

/// <summary>The steps of the `prune` commands. Each lists what it removed, and returns the bytes that it freed.</summary>
internal static class Prune
{
    /// <summary>Asks for confirmation, prunes, and prints the freed space.</summary>
    /// <param name="warning">What the command is about to do; the question follows.</param>
    public static async Task<int> RunAsync(Invocation call, bool force, string warning, Func<Task<long>> prune, bool printsSpace = true)
    {
        var session = call.Session;
        if (!force && !await session.ConfirmAsync($"WARNING! {warning}\nAre you sure you want to continue?", call.Cancellation))
        {
            return 0;
        }

        var space = await prune();
        if (printsSpace)
        {
            await session.Out.WriteLineAsync($"Total reclaimed space: {HumanUnits.Size(space)}");
        }

        return 0;
    }

    public static async Task<long> ContainersAsync(Invocation call, IEnumerable<string> filters)
    {
        var pruned = await call.Session.Engine.PruneContainersAsync(
            call.Cancellation,
            Values.Filters(WithConfigured(call.Session, filters))
        );
        await ListAsync(call, "Deleted Containers", pruned.ContainersDeleted);
        return pruned.SpaceReclaimed;
    }

    public static async Task<long> NetworksAsync(Invocation call, IEnumerable<string> filters)
    {
        var pruned = await call.Session.Engine.PruneNetworksAsync(call.Cancellation, Values.Filters(WithConfigured(call.Session, filters)));
        await ListAsync(call, "Deleted Networks", pruned.NetworksDeleted);
        return 0;
    }

    public static async Task<long> VolumesAsync(Invocation call, IEnumerable<string> filters)
    {
        var pruned = await call.Session.Engine.PruneVolumesAsync(call.Cancellation, Values.Filters(WithConfigured(call.Session, filters)));
        await ListAsync(call, "Deleted Volumes", pruned.VolumesDeleted);
        return pruned.SpaceReclaimed;
    }

    /// <param name="all">Whether to remove unused images that have tags.</param>
    public static async Task<long> ImagesAsync(Invocation call, IEnumerable<string> filters, bool all)
    {
        var dangling = all ? "dangling=false" : "dangling=true";
        var pruned = await call.Session.Engine.PruneImagesAsync(
            call.Cancellation,
            Values.Filters(WithConfigured(call.Session, filters).Append(dangling))
        );
        var lines = pruned.ImagesDeleted?.Select(item =>
            item.Untagged is { Length: > 0 } name ? "untagged: " + name : "deleted: " + item.Deleted
        );
        await ListAsync(call, "Deleted Images", lines?.ToList());
        return pruned.SpaceReclaimed;
    }

    public static async Task<long> BuildCacheAsync(Invocation call, IEnumerable<string> filters, bool all, long? keptBytes = null)
    {
        var pruned = await call.Session.Engine.PruneBuildCacheAsync(
            all,
            keptBytes,
            call.Cancellation,
            Values.Filters(WithConfigured(call.Session, filters))
        );
        await ListAsync(call, "Deleted build cache objects", pruned.CachesDeleted);
        return pruned.SpaceReclaimed;
    }

    /// <summary>Adds the filters of config.json, except one for a label whose opposite the command line asks for.</summary>
    public static List<string> WithConfigured(Session session, IEnumerable<string> filters)
    {
        List<string> given = [.. filters];
        return [.. given.Union(session.Configuration.PruneFilters.Where(filter => !IsOverridden(filter)))];

        bool IsOverridden(string filter) =>
            filter.Split('=', 2) switch
            {
                ["label", var label] => given.Contains($"label!={label}"),
                ["label!", var label] => given.Contains($"label={label}"),
                _ => false,
            };
    }

    private static async Task ListAsync(Invocation call, string title, IReadOnlyList<string>? removed)
    {
        if (removed is { Count: > 0 })
        {
            await call.Session.Out.WriteLineAsync($"{title}:\n{string.Join('\n', removed)}\n");
        }
    }
}

using System.Text;
using Swarm.Api.Daemon;
using Swarm.Cli.Output;
using Swarm.Cli.Volumes;
using Swarm.Contracts.Values;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Volumes;

namespace Swarm.Cli.Host;

/// <summary>`docker system df`.</summary>
internal static class DiskUsageCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
        var verbose = flags.Switch("verbose", 'v', "Show each image, container and volume");
        return new Command("", "Show the disk space that images, containers and volumes use", flags, ArgumentCount.None, async call =>
        {
            var usage = await call.Session.Engine.DiskUsageAsync(call.Cancellation);
            if (verbose.Value)
            {
                await WriteAllAsync(call.Session, usage, format.Value);
                return 0;
            }

            Row[] rows =
            [
                Images(usage),
                Containers(usage.Containers ?? []),
                Volumes(usage.Volumes ?? []),
                BuildCache(usage.BuildCache ?? []),
                .. Registry(usage.RegistrySize).Where(_ => format.Value.Length == 0),
            ];
            var fields = new FieldList<Row>
            {
                { "Type", "TYPE", row => row.Type },
                { "TotalCount", "TOTAL", row => row.Total.ToString() },
                { "Active", "ACTIVE", row => row.Active.ToString() },
                { "Size", "SIZE", row => HumanUnits.PreciseSize(row.Size) },
                {
                    "Reclaimable",
                    "RECLAIMABLE",
                    row =>
                        HumanUnits.PreciseSize(row.Reclaimable)
                        + (row.HasShare && row.Size > 0 ? $" ({row.Reclaimable * 100 / row.Size}%)" : "")
                },
            };
            await new ListFormat<Row>(fields, "{{.Type}}\t{{.TotalCount}}\t{{.Active}}\t{{.Size}}\t{{.Reclaimable}}").WriteAsync(
                call.Session,
                format.Value,
                rows
            );
            return 0;
        });
    }

    private static Row Images(DiskUsage usage)
    {
        var used = (usage.Images ?? []).Where(image => image.Containers > 0).ToList();
        var needed = used.Sum(image => image.Size - Math.Max(image.SharedSize, 0));
        return new Row("Images", usage.Images?.Count ?? 0, used.Count, usage.LayersSize, Math.Max(usage.LayersSize - needed, 0));
    }

    private static Row Containers(IReadOnlyList<ContainerSummary> containers)
    {
        var idle = containers.Where(container => container.State is not ("running" or "paused" or "restarting")).ToList();
        return new Row("Containers", containers.Count, containers.Count - idle.Count, SizeOf(containers), SizeOf(idle));

        static long SizeOf(IEnumerable<ContainerSummary> some) => some.Sum(container => container.SizeRw ?? 0);
    }

    private static Row Volumes(IReadOnlyList<VolumeView> volumes)
    {
        var unused = volumes.Where(volume => volume.UsageData?.RefCount is null or 0).ToList();
        return new Row("Local Volumes", volumes.Count, volumes.Count - unused.Count, SizeOf(volumes), SizeOf(unused));

        static long SizeOf(IEnumerable<VolumeView> some) => some.Sum(volume => Math.Max(volume.UsageData?.Size ?? 0, 0));
    }

    private static Row BuildCache(IReadOnlyList<BuildCacheRecord> records) =>
        new(
            "Build Cache",
            records.Count,
            records.Count(record => record.InUse),
            records.Where(record => !record.Shared).Sum(record => record.Size),
            records.Where(record => !record.InUse && !record.Shared).Sum(record => record.Size),
            HasShare: false
        );

    /// <summary>A script that reads a format expects Docker's four rows, so only the plain table has this one.</summary>
    private static Row[] Registry(long size) => size > 0 ? [new Row("Registry", 1, 1, size, 0, HasShare: false)] : [];

    /// <param name="format">Empty for tables. Otherwise, it gets one object with the four lists.</param>
    private static async Task WriteAllAsync(Session session, DiskUsage usage, string format)
    {
        var isTable = format is "" or "table";
        var lists = new Dictionary<string, object?>();
        var text = new StringBuilder();
        Add(
            "Images",
            "Images space usage:",
            Cli.Images.ListCommand.Fields(session, !isTable),
            "{{.Repository}}\t{{.Tag}}\t{{.ID}}\t{{.CreatedSince}}\t{{.Size}}\t{{.SharedSize}}\t{{.UniqueSize}}\t{{.Containers}}",
            usage.Images?.Select(image => Cli.Images.ListCommand.Rows(image, showsDigests: false).First())
        );
        Add(
            "Containers",
            "\nContainers space usage:",
            Cli.Containers.ListCommand.Fields(session, !isTable),
            "{{.ID}}\t{{.Image}}\t{{.Command}}\t{{.LocalVolumes}}\t{{.Size}}\t{{.RunningFor}}\t{{.Status}}\t{{.Names}}",
            usage.Containers?.Select(container => container with { SizeRootFs = null })
        );
        Add("Volumes", "\nLocal Volumes space usage:", VolumeCommands.Fields, "{{.Name}}\t{{.Links}}\t{{.Size}}", usage.Volumes);
        Add(
            "BuildCache",
            $"\nBuild cache usage: {HumanUnits.PreciseSize(BuildCache(usage.BuildCache ?? []).Size)}",
            CacheFields(session.Time),
            "{{.ID}}\t{{.CacheType}}\t{{.Size}}\t{{.CreatedSince}}\t{{.LastUsedSince}}\t{{.UsageCount}}\t{{.Shared}}",
            usage.BuildCache
        );
        if (isTable)
        {
            await session.Out.WriteAsync(text.ToString());
            return;
        }

        await session.RawOut.WriteLineAsync(Functions.Parse(format == "json" ? "{{json .}}" : format).Execute(lists, Functions.All));

        void Add<T>(string name, string title, FieldList<T> fields, string table, IEnumerable<T>? items)
        {
            var byName = fields.ToDictionary(field => field.Name);
            lists[name] = (items ?? []).Select(object? (item) => new ItemView<T>(item, byName)).ToList();
            text.Append($"{title}\n\n{new ListFormat<T>(fields, table).Print("", items ?? [])}");
        }
    }

    private static FieldList<BuildCacheRecord> CacheFields(TimeProvider time) =>
        new()
        {
            { "ID", "CACHE ID", record => Units.ShortId(record.ID ?? "") + (record.InUse ? "*" : "") },
            { "CacheType", "CACHE TYPE", record => record.Type ?? "" },
            { "Description", "DESCRIPTION", record => record.Description ?? "" },
            { "Size", "SIZE", record => HumanUnits.Size(record.Size) },
            { "CreatedSince", "CREATED", record => Units.Age(record.CreatedAt, time) },
            { "LastUsedSince", "LAST USED", record => record.LastUsedAt is { } used ? Units.Age(used, time) : "" },
            { "UsageCount", "USAGE", record => record.UsageCount.ToString() },
            { "Shared", "SHARED", record => record.Shared ? "true" : "false" },
        };

    private sealed record Row(string Type, long Total, long Active, long Size, long Reclaimable, bool HasShare = true);
}

using Swarm.Api.Images;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Images;

/// <summary>`docker images`.</summary>
internal static class ListCommand
{
    private const string None = "<none>";

    public static Command Create()
    {
        var flags = new FlagSet();
        var all = flags.Switch("all", 'a', "Show all images, also those of intermediate steps");
        var digests = flags.Switch("digests", null, "Show digests");
        var noTruncate = flags.Switch("no-trunc", null, "Do not shorten the output");
        var list = new ListFlags(flags, "imagesFormat");
        flags.Refuse("tree", "", "'image inspect --platform' shows a platform of an image");
        return new Command("[REPOSITORY[:TAG]]", "List images", flags, ArgumentCount.Between(0, 1), async call =>
        {
            var session = call.Session;
            var references = call.Arguments.Where(name => name.Length > 0).Select(name => KeyValuePair.Create("reference", name));
            var images = await session.Engine.ImagesAsync(all.Value, call.Cancellation, [.. list.Filters, .. references]);
            var format = list.Format(session);
            var showsDigests = digests.Value || format.Contains(".Digest", StringComparison.Ordinal);
            var table = "{{.Repository}}\t{{.Tag}}" + (digests.Value ? "\t{{.Digest}}" : "") + "\t{{.ID}}\t{{.CreatedSince}}\t{{.Size}}";
            var raw =
                "repository: {{.Repository}}\ntag: {{.Tag}}\n"
                + (digests.Value ? "digest: {{.Digest}}\n" : "")
                + "image_id: {{.ID}}\ncreated_at: {{.CreatedAt}}\nvirtual_size: {{.Size}}\n";
            await new ListFormat<Row>(Fields(session, noTruncate.Value), table)
            {
                Raw = list.IsQuiet ? "image_id: {{.ID}}" : raw,
            }.WriteAsync(session, format, images.SelectMany(image => Rows(image, showsDigests)));
            return 0;
        });
    }

    public static FieldList<Row> Fields(Session session, bool isUntruncated) =>
        new()
        {
            { "ID", "IMAGE ID", row => isUntruncated ? row.Image.Id : Units.ShortId(row.Image.Id) },
            { "Repository", "REPOSITORY", row => row.Repository },
            { "Tag", "TAG", row => row.Tag },
            { "Digest", "DIGEST", row => row.Digest },
            { "CreatedSince", "CREATED", row => Units.Age(row.Created, session.Time) },
            { "CreatedAt", "CREATED AT", row => Units.Time(row.Created, session.Time.LocalTimeZone) },
            { "Size", "SIZE", row => HumanUnits.Size(row.Image.Size) },
            { "VirtualSize", "SIZE", row => HumanUnits.PreciseSize(row.Image.Size) },
            { "SharedSize", "SHARED SIZE", row => SizeOrUnknown(row.Image.SharedSize) },
            { "UniqueSize", "UNIQUE SIZE", row => SizeOrUnknown(row.Image.SharedSize < 0 ? -1 : row.Image.Size - row.Image.SharedSize) },
            { "Containers", "CONTAINERS", row => row.Image.Containers >= 0 ? row.Image.Containers.ToString() : "N/A" },
        };

    private static string SizeOrUnknown(long size) => size < 0 ? "N/A" : HumanUnits.PreciseSize(size);

    /// <summary>Returns one row per tag, and one per digest without a tag.</summary>
    public static IEnumerable<Row> Rows(ImageSummary image, bool showsDigests)
    {
        var digests = (image.RepoDigests ?? [])
            .Select(name => name.Split('@', 2))
            .Where(pair => pair.Length == 2 && pair[0] != None)
            .ToList();
        var tags = (image.RepoTags ?? []).Where(name => name != "<none>:<none>").Select(ImageName.Split).ToList();
        var rows = new List<Row>();
        foreach (var (repository, tag) in tags)
        {
            var own = digests.Where(pair => pair[0] == repository).Select(pair => pair[1]).DefaultIfEmpty(None);
            rows.AddRange(
                (showsDigests ? own : own.Take(1)).Select(digest => new Row(image, repository, tag, showsDigests ? digest : None))
            );
        }

        var untagged = digests.Where(pair => tags.All(tag => tag.Repository != pair[0]));
        rows.AddRange(
            (showsDigests ? untagged : untagged.DistinctBy(pair => pair[0])).Select(pair => new Row(image, pair[0], None, pair[1]))
        );
        return rows.Count > 0 ? rows : [new Row(image, None, None, None)];
    }

    public sealed record Row(ImageSummary Image, string Repository, string Tag, string Digest)
    {
        public DateTimeOffset Created => DateTimeOffset.FromUnixTimeSeconds(Image.Created);
    }
}

using Swarm.Api.Images;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Images;

internal static class HistoryCommand
{
    private const int StepWidth = 45;

    public static Command Create()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
        var human = flags.Switch("human", 'H', "Print sizes and dates for people", initial: true);
        var noTruncate = flags.Switch("no-trunc", null, "Do not shorten the output");
        var platform = flags.Text("platform", null, "Show the steps of one platform, such as linux/arm64");
        var quiet = flags.Switch("quiet", 'q', "Print only the IDs");
        return new Command("IMAGE", "Show the steps that made an image", flags, ArgumentCount.Exactly(1), async call =>
        {
            var session = call.Session;
            var steps = await session.Engine.ImageHistoryAsync(call.Arguments[0], PlatformFlag.Parse(platform.Value), call.Cancellation);
            var fields = new FieldList<HistoryItem>
            {
                { "ID", "IMAGE", step => noTruncate.Value ? step.Id : Units.ShortId(step.Id) },
                { "CreatedAt", "CREATED AT", Date },
                { "CreatedSince", "CREATED", step => human.Value ? Age(step) : Date(step) },
                { "CreatedBy", "CREATED BY", step => Shorten(step.CreatedBy.Replace('\t', ' ')) },
                { "Size", "SIZE", step => human.Value ? HumanUnits.Size(step.Size) : step.Size.ToString() },
                { "Comment", "COMMENT", step => step.Comment },
            };
            var template = quiet.Value && format.Value is "" or "table" ? "{{.ID}}" : format.Value;
            const string table = "{{.ID}}\t{{.CreatedSince}}\t{{.CreatedBy}}\t{{.Size}}\t{{.Comment}}";
            await new ListFormat<HistoryItem>(fields, table).WriteAsync(session, template, steps);
            return 0;

            string Age(HistoryItem step) =>
                step.Created == 0 ? "N/A" : Units.Age(DateTimeOffset.FromUnixTimeSeconds(step.Created), session.Time);

            string Date(HistoryItem step) =>
                TimeZoneInfo
                    .ConvertTime(DateTimeOffset.FromUnixTimeSeconds(step.Created), session.Time.LocalTimeZone)
                    .ToString("yyyy-MM-ddTHH:mm:ssK")
                    .Replace("+00:00", "Z", StringComparison.Ordinal);

            string Shorten(string text) => noTruncate.Value ? text : Units.Ellipsis(text, StepWidth);
        });
    }
}

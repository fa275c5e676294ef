using Swarm.Api.Images;
using Swarm.Cli.Output;
using Swarm.Images.Images;

namespace Swarm.Cli.Registries;

internal static class SearchCommand
{
    private const int DescriptionWidth = 45;

    public static Command Create()
    {
        var flags = new FlagSet();
        var filter = flags.Filter();
        var format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
        var limit = flags.Number("limit", null, "Most results to show");
        var noTruncate = flags.Switch("no-trunc", null, "Do not shorten the output");
        return new Command("TERM", "Search a registry for images", flags, ArgumentCount.Exactly(1), async call =>
        {
            var (session, term) = (call.Session, call.Arguments[0]);
            var credentials = session.Configuration.Credentials.For(AnyImageOf(term));
            var found = await session.Engine.SearchImagesAsync(
                term,
                limit.Value,
                credentials,
                call.Cancellation,
                Values.Filters(filter.Value)
            );
            var fields = new FieldList<SearchItem>
            {
                { "Name", "NAME", image => image.Name },
                { "Description", "DESCRIPTION", image => Description(image.Description?.ReplaceLineEndings(" ") ?? "") },
                { "StarCount", "STARS", image => image.Stars.ToString() },
                { "IsOfficial", "OFFICIAL", image => image.IsOfficial ? "[OK]" : "" },
                { "IsAutomated", "AUTOMATED", image => image.IsAutomated ? "[OK]" : "" },
            };
            await new ListFormat<SearchItem>(fields, "{{.Name}}\t{{.Description}}\t{{.StarCount}}\t{{.IsOfficial}}").WriteAsync(
                session,
                format.Value,
                found.OrderByDescending(image => image.Stars)
            );
            return 0;

            string Description(string text) => noTruncate.Value ? text : Units.Ellipsis(text, DescriptionWidth);
        });
    }

    /// <summary>Returns an image of the registry that a term searches. The term itself need not be a valid name.</summary>
    private static string AnyImageOf(string term) =>
        term.Split('/', 2) is [var host, _] && ImageReference.TryParse(host + "/any", out _) is not null ? host + "/any" : "any";
}

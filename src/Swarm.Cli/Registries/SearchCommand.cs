using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Cli.Output;
using Swarm.Engine.Images;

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
            var query = new QueryString()
                .Add("term", call.Arguments[0])
                .Add("limit", limit.Value?.ToString())
                .Filters(Values.Filters(filter.Value));
            using var response = await call.Session.Engine.RequestAsync(
                HttpMethod.Get,
                "/images/search" + query,
                call.Cancellation,
                registryAuth: call.Session.Configuration.Credentials.For(AnyImageOf(call.Arguments[0]))
            );
            var found = JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(call.Cancellation));
            var fields = new FieldList<JsonElement>
            {
                { "Name", "NAME", one => one.Text("name") },
                { "Description", "DESCRIPTION", one => Description(one.Text("description").ReplaceLineEndings(" ")) },
                { "StarCount", "STARS", one => one.Number("star_count").ToString() },
                { "IsOfficial", "OFFICIAL", one => one.Flag("is_official") ? "[OK]" : "" },
                { "IsAutomated", "AUTOMATED", one => one.Flag("is_automated") ? "[OK]" : "" },
            };
            await new ListFormat<JsonElement>(fields, "{{.Name}}\t{{.Description}}\t{{.StarCount}}\t{{.IsOfficial}}").WriteAsync(
                call.Session,
                format.Value,
                found.Items().OrderByDescending(one => one.Number("star_count"))
            );
            return 0;

            string Description(string text) => noTruncate.Value ? text : Units.Ellipsis(text, DescriptionWidth);
        });
    }

    /// <summary>Returns an image of the registry that a term searches. The term itself need not be a valid name.</summary>
    private static string AnyImageOf(string term) =>
        term.Split('/', 2) is [var host, _] && ImageReference.TryParse(host + "/any", out _) is not null ? host + "/any" : "any";
}

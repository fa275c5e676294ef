using System.Globalization;
using Swarm.Api.Client;
using Swarm.Cli.Output;
using Swarm.Engine.Events;

namespace Swarm.Cli.Host;

internal static class EventsCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var filter = flags.Filter();
        var format = flags.Text("format", null, "Format of the output: json or TEMPLATE");
        var since = flags.Text("since", null, "Show events since a time");
        var until = flags.Text("until", null, "End at a time");
        return new Command("", "Show the engine's events as they happen", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            var template = format.Value is "" or "json" ? null : Functions.Parse(format.Value);
            var query = new QueryString()
                .Add("since", Times.Parse("since", since.Value, session.Time))
                .Add("until", Times.Parse("until", until.Value, session.Time))
                .Filters(Values.Filters(filter.Value));
            await foreach (var message in session.Engine.JsonLinesAsync(HttpMethod.Get, "/events" + query, call.Cancellation))
            {
                var (inspected, zone) = (new Inspected(message, typeof(EngineEvent)), session.Time.LocalTimeZone);
                await session.RawOut.WriteLineAsync(
                    format.Value switch
                    {
                        "" => Model.TerminalText.Printable(Describe(inspected.Read<EngineEvent>(), zone)),
                        "json" => message.GetRawText(),
                        _ => inspected.Print(template!, zone),
                    }
                );
                await session.FlushAsync();
            }

            return 0;
        });
    }

    private static string Describe(EngineEvent message, TimeZoneInfo zone)
    {
        var nanoseconds = message.TimeNano;
        var time = TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeSeconds(nanoseconds / 1_000_000_000), zone);
        var stamp = time.ToString("yyyy-MM-ddTHH:mm:ss", CultureInfo.InvariantCulture);
        var pairs = message.Actor.Attributes?.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => $"{pair.Key}={pair.Value}");
        var attributes = string.Join(", ", pairs ?? []);
        return $"{stamp}.{nanoseconds % 1_000_000_000:000000000}{time:zzz} {message.Type} {message.Action} {message.Actor.ID}"
            + (attributes.Length > 0 ? $" ({attributes})" : "");
    }
}

using System.Text.Json;
using Swarm.Api.Wire;
using Swarm.Cli.Output;

namespace Swarm.Cli.Host;

internal static class InfoCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", 'f', "Format of the output: json or TEMPLATE");
        return new Command("", "Show the state of the engine and its machine", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            IgnoredSettings.Warn(session);
            if (format.Value.Length > 0)
            {
                await session.RawOut.WriteLineAsync(await FormatAsync(call, format.Value));
                return 0;
            }

            // The client's part is shown even if the engine is unreachable.
            var plugins = InstalledPlugin.FindAll(session);
            await session.Out.WriteLineAsync(
                $"Client: Swarm\n Version:    {ClientVersion.Of(session)}\n Context:    {EngineConnection.CurrentContext(session)}\n"
                    + $" Debug Mode: false\n{PluginText([.. plugins.Where(plugin => plugin.Error is null)])}\nServer:"
            );
            var info = await session.Engine.InfoAsync(call.Cancellation);
            await session.Out.WriteLineAsync(InfoText.Describe(info));
            await session.FlushAsync();
            var broken = plugins
                .Where(plugin => plugin.Error is not null)
                .Select(plugin => $"WARNING: Plugin \"{plugin.Path}\" is not valid: {plugin.Error}");
            foreach (var warning in broken.Concat(info.Warnings ?? []))
            {
                await session.Error.WriteLineAsync(warning);
            }

            return 0;
        });
    }

    private static async Task<string> FormatAsync(Invocation call, string format)
    {
        var template = Functions.Parse(format == "json" ? "{{json .}}" : format);
        var info = await Inspected.GetAsync<SystemInfo>(call, "/info");

        // Starting all plugins is slow, so they are only asked if the output may show them.
        var plugins = format == "json" || Functions.MayUse(format, "ClientInfo") ? InstalledPlugin.FindAll(call.Session) : [];
        return (info with { Json = WithClient(call.Session, info.Json, plugins) }).Print(template, call.Session.Time.LocalTimeZone);
    }

    /// <summary>Adds the client's own state, which docker's templates find in ClientInfo.</summary>
    private static JsonElement WithClient(Session session, JsonElement info, IReadOnlyList<InstalledPlugin> plugins)
    {
        var client = new Dictionary<string, object?>
        {
            ["Debug"] = false,
            ["Version"] = ClientVersion.Of(session),
            ["DefaultAPIVersion"] = ClientVersion.Api,
            ["Os"] = "linux",
            ["Arch"] = ClientVersion.Architecture,
            ["Context"] = EngineConnection.CurrentContext(session),
            ["Plugins"] = plugins.Select(Describe),
            ["Warnings"] = null,
        };
        var members = info.EnumerateObject().Select(member => KeyValuePair.Create(member.Name, (object?)member.Value));
        return JsonElement.Parse(JsonText.Of(members.Append(KeyValuePair.Create("ClientInfo", (object?)client))));
    }

    private static Dictionary<string, object?> Describe(InstalledPlugin plugin)
    {
        var fields = new Dictionary<string, object?>();
        foreach (var member in plugin.Metadata.EnumerateObject())
        {
            fields[member.Name] = member.Value;
        }

        (fields["Name"], fields["Path"]) = (plugin.Name, plugin.Path);
        if (plugin.Error is not null)
        {
            fields["Err"] = plugin.Error;
        }

        return fields;
    }

    private static string PluginText(IReadOnlyList<InstalledPlugin> plugins) =>
        plugins.Count == 0
            ? ""
            : " Plugins:\n"
                + string.Concat(
                    plugins.Select(plugin =>
                        $"  {plugin.Name}: {plugin.Summary} ({plugin.Vendor})\n"
                        + $"    Version:  {plugin.Version}\n    Path:     {plugin.Path}\n"
                    )
                );
}

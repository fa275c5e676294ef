using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Linux;

namespace Swarm.Cli.Host;

internal static class VersionCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", 'f', "Format of the output: json or TEMPLATE");
        return new Command("", "Show the versions of client and engine", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            IgnoredSettings.Warn(session);
            var template = format.Value is "" or "json" ? null : Functions.Parse(format.Value, "version");
            EngineUnreachableException? unreachable = null;
            Inspected? server = null;
            try
            {
                server = await Inspected.GetAsync<SystemVersion>(call, "/version");
            }
            catch (EngineUnreachableException e)
            {
                // Show the client's version even if the engine is unreachable.
                unreachable = e;
            }

            var typed = server is null ? null : new GoValues(session.Time.LocalTimeZone).Of(server.Json, typeof(SystemVersion));
            var client = JsonElement.Parse(JsonText.Of(Client(session)));
            var versions = new Dictionary<string, object?> { ["Client"] = client, ["Server"] = typed };
            if (unreachable is not null && template is not null && format.Value.Contains(".Server", StringComparison.Ordinal))
            {
                throw unreachable;
            }

            await session.RawOut.WriteLineAsync(
                format.Value switch
                {
                    "" => Describe(session, server?.Read<SystemVersion>()),
                    "json" => JsonText.Of(versions),
                    _ => template!.Execute(versions, Functions.All),
                }
            );
            return unreachable is null ? 0 : throw unreachable;
        });
    }

    private static Dictionary<string, object?> Client(Session session) =>
        new()
        {
            ["Platform"] = new Dictionary<string, object?> { ["Name"] = "Swarm" },
            ["Version"] = ClientVersion.Of(session),
            ["ApiVersion"] = session.Engine.ApiVersion,
            ["DefaultAPIVersion"] = ClientVersion.Api,
            ["GitCommit"] = ProgramVersion.Current.Commit,
            ["GoVersion"] = "",
            ["Os"] = "linux",
            ["Arch"] = ClientVersion.Architecture,
            ["BuildTime"] = ProgramVersion.Current.CommitTime,
            ["Context"] = EngineConnection.CurrentContext(session),
        };

    private static string Describe(Session session, SystemVersion? server)
    {
        var api = session.Engine.ApiVersion;
        var client = $"""
            Client: Swarm
             Version:           {ClientVersion.Of(session)}
             API version:       {api}{(api == ClientVersion.Api ? "" : $" (downgraded from {ClientVersion.Api})")}
             Git commit:        {ProgramVersion.Current.Commit}
             OS/Arch:           linux/{ClientVersion.Architecture}
             Context:           {EngineConnection.CurrentContext(session)}
            """;
        if (server is not { } engine)
        {
            return client;
        }

        var components = engine.Components?.Select(part => $" {part.Name}:\n  Version:          {part.Version}\n{Details(part.Details)}");
        return $"{client}\n\nServer: {engine.Platform?.Name}\n{string.Concat(components ?? [])}".TrimEnd('\n');
    }

    private static string Details(IReadOnlyDictionary<string, string>? details)
    {
        var api = Detail("ApiVersion") is { } version ? $"  API version:      {version} (minimum version {Detail("MinAPIVersion")})\n" : "";
        var system = Detail("Os") is { } os ? $"  OS/Arch:          {os}/{Detail("Arch")}\n" : "";
        var commit = Detail("GitCommit") is { } hash ? $"  Git commit:       {hash}\n" : "";
        var experimental = Detail("Experimental") is { } value ? $"  Experimental:     {value}\n" : "";
        return api + commit + system + experimental;

        string? Detail(string name) => details?.GetValueOrDefault(name) is { Length: > 0 } text ? text : null;
    }
}

namespace Swarm.Cli.Sessions;

/// <summary>Settings of docker's client that change no result. Docker Desktop sets some, so only `version` and `info` warn.</summary>
internal static class IgnoredSettings
{
    private static readonly string[] Keys = ["aliases", "features", "pluginsFormat"];
    private static readonly string[] Variables =
    [
        "DOCKER_CLI_HOOKS",
        "DOCKER_CLI_OTEL_EXPORTER_OTLP_ENDPOINT",
        "DOCKER_HIDE_LEGACY_COMMANDS",
    ];

    public static void Warn(Session session)
    {
        var keys = Keys.Where(key => session.ReadableConfiguration?.Has(key) == true).Select(key => $"{key} in config.json");
        foreach (var setting in keys.Concat(Variables.Where(name => GlobalOptions.Variable(name) is not null)))
        {
            session.Warn($"{setting} has no effect on this client");
        }
    }
}

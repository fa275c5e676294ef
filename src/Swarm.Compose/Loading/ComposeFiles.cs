namespace Swarm.Compose.Loading;

/// <summary>Finds the files of a project as Compose does, if the command line names none.</summary>
public static class ComposeFiles
{
    /// <summary>In order of preference.</summary>
    public static readonly string[] Names = ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];

    private static readonly string[] Overrides =
    [
        "compose.override.yml",
        "compose.override.yaml",
        "docker-compose.override.yml",
        "docker-compose.override.yaml",
    ];

    /// <summary>Adds the compose files and environment files that the options lack. There may be none.</summary>
    public static ComposeOptions Complete(ComposeOptions options)
    {
        if (options.EnvironmentFiles.Count == 0)
        {
            var isOff = options.Variables("COMPOSE_DISABLE_ENV_FILE")?.ToLowerInvariant() is "1" or "t" or "true";
            options = options with { EnvironmentFiles = Split(options.Variables("COMPOSE_ENV_FILES"), ","), SkipsDotEnv = isOff };
        }

        if (options.Files.Count > 0)
        {
            return options;
        }

        var variables = ComposeLoader.VariablesOf(options);
        var named = Split(variables("COMPOSE_FILE"), variables("COMPOSE_PATH_SEPARATOR") is { Length: > 0 } separator ? separator : ":");
        return named.Length > 0
            ? options with
            {
                Files = named,
                Variables = variables,
            }
            : options with
            {
                Files = Search(options.WorkingFolder),
            };
    }

    private static string[] Search(string start)
    {
        for (var folder = start; folder is not null; folder = Path.GetDirectoryName(folder))
        {
            if (First(folder, Names) is [var file])
            {
                return [file, .. First(folder, Overrides)];
            }
        }

        return [];
    }

    private static string[] First(string folder, string[] names) =>
        [.. names.Select(name => Path.Combine(folder, name)).Where(File.Exists).Take(1)];

    private static string[] Split(string? text, string separator) => (text ?? "").Split(separator, StringSplitOptions.RemoveEmptyEntries);
}

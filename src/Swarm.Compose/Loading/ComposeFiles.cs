namespace Swarm.Compose.Loading;

/// <summary>Finds the files of a project if the command line names none. Unlike Compose, it never merges an override file.</summary>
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
    /// <exception cref="ComposeException">No file is named, and there is an override file.</exception>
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

        var local = ComposeLoader.WithVariables(options);
        var separator = local.Variables("COMPOSE_PATH_SEPARATOR") is { Length: > 0 } given ? given : ":";
        if (Split(local.Variables("COMPOSE_FILE"), separator) is { Length: > 0 } named)
        {
            return local with { Files = named };
        }

        return options with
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
                return First(folder, Overrides) is [var extra]
                    ? throw Ambiguous(Path.GetRelativePath(start, file), Path.GetRelativePath(start, extra))
                    : [file];
            }
        }

        return [];
    }

    /// <summary>An override file usually holds a developer's settings, such as a published port of the database.</summary>
    private static ComposeException Ambiguous(string file, string extra) =>
        new($"{extra} exists, but was not named. Add one of these to your command:\n  -c {file}\n  -c {file} -c {extra}");

    private static string[] First(string folder, string[] names) =>
        [.. names.Select(name => Path.Combine(folder, name)).Where(File.Exists).Take(1)];

    private static string[] Split(string? text, string separator) => (text ?? "").Split(separator, StringSplitOptions.RemoveEmptyEntries);
}

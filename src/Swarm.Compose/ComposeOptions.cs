namespace Swarm.Compose;

/// <summary>The sources of a stack.</summary>
public sealed record ComposeOptions
{
    /// <summary>
    /// Paths of compose files, where `-` stands for <see cref="Input"/>. Later files override earlier ones.
    /// </summary>
    public required IReadOnlyList<string> Files { get; init; }

    public required string StackName { get; init; }

    /// <summary>Environment files that replace the project's `.env`.</summary>
    public IReadOnlyList<string> EnvironmentFiles { get; init; } = [];

    public IReadOnlySet<string> Profiles { get; init; } = new HashSet<string>();

    /// <summary>The caller's environment variables. They take precedence over those from files.</summary>
    public required Func<string, string?> Variables { get; init; }

    public TextReader Input { get; init; } = TextReader.Null;

    /// <summary>Replaces <see cref="Input"/> by bytes, which are checked like those of a file.</summary>
    public Stream? InputBytes { get; init; }

    /// <summary>Leaves variables and `$$` as they are written.</summary>
    public bool SkipsInterpolation { get; init; }

    /// <summary>Reads every `env_file` as if it had `format: raw`, as docker's `stack deploy` does.</summary>
    public bool HasRawEnvironmentFiles { get; init; }

    /// <summary>The base of relative paths in the options.</summary>
    public required string WorkingFolder { get; init; }

    /// <summary>Leaves the project's `.env` unread.</summary>
    internal bool SkipsDotEnv { get; init; }

    /// <summary>Returns the unset variable that one of <see cref="Variables"/> was made from, if there is one.</summary>
    internal Func<string, string?> UnsetIn { get; init; } = _ => null;
}

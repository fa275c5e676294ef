namespace Swarm.Compose.Tree;

/// <summary>The merged compose files in canonical form, with interpolated variables and absolute paths.</summary>
/// <param name="Root">The top-level elements of the compose specification: services, networks, volumes, secrets, configs.</param>
/// <param name="Folder">The folder of the first file.</param>
/// <param name="Variables">The variables that were used for interpolation.</param>
/// <param name="Warnings">Warnings for the user.</param>
public sealed record ComposeProject(
    string Name,
    ComposeMap Root,
    string Folder,
    Func<string, string?> Variables,
    IReadOnlyList<string> Warnings
)
{
    /// <summary>The files of secrets that have been read, by their full paths. A pipe has its content only once.</summary>
    internal Dictionary<string, byte[]> SecretFiles { get; } = [];

    /// <summary>Whether every `env_file` is read as if it had `format: raw`.</summary>
    public bool HasRawEnvironmentFiles { get; init; }

    /// <summary>Returns the unset variable that the value of a variable was made from, if there is one.</summary>
    internal Func<string, string?> UnsetIn { get; init; } = _ => null;
}

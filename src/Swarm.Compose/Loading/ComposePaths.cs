using Swarm.Compose.Tree;

namespace Swarm.Compose.Loading;

/// <summary>
/// Resolves paths in compose files. They are relative to the project's folder, and `~` is the user's home directory.
/// </summary>
internal static class ComposePaths
{
    /// <exception cref="ComposeException">No file can have this path.</exception>
    internal static string Absolute(string folder, string path)
    {
        if (path.Contains('\0', StringComparison.Ordinal))
        {
            throw new ComposeException($"invalid path '{path.Replace("\0", @"\0", StringComparison.Ordinal)}': it has a NUL character");
        }

        if (path is "~" || path.StartsWith("~/", StringComparison.Ordinal))
        {
            return Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), path[1..].TrimStart('/'));
        }

        return Path.GetFullPath(path, folder);
    }

    /// <summary>
    /// Returns whether the source in a volume's short syntax is a path, as opposed to the name of a volume.
    /// </summary>
    internal static bool IsPath(string source) => source.StartsWith('.') || source.StartsWith('/') || source.StartsWith('~');

    internal static ComposeScalar BindSource(string folder, ComposeScalar source) =>
        source with
        {
            Text = Absolute(folder, source.Text),
            WasRelative = source.Text is not ['/' or '~', ..],
        };
}

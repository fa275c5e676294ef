namespace Swarm.Cli.Containers;

internal sealed record PathInfo(bool IsFolder);

/// <summary>The destination of a copy.</summary>
/// <param name="Folder">An existing folder.</param>
/// <param name="Name">The copy's name in it; "." for the content of a folder.</param>
internal sealed record CopyDestination(string Folder, string Name)
{
    /// <param name="source">Ends in /. to copy only the directory's content.</param>
    /// <param name="existing">What exists at the target, or `null`.</param>
    /// <exception cref="CommandException">A folder would replace a file, or a file would need a folder that does not exist.</exception>
    public static CopyDestination Choose(bool isFolder, string source, string target, PathInfo? existing)
    {
        if (existing is { IsFolder: true })
        {
            var takesContent = isFolder && (source.EndsWith("/.", StringComparison.Ordinal) || source == "." || NameOf(source) == "");
            return new CopyDestination(target, takesContent ? "." : NameOf(source));
        }

        if (existing is not null && isFolder)
        {
            throw new CommandException("cannot copy directory to a file: " + target);
        }

        if (!isFolder && target.EndsWith('/'))
        {
            throw new CommandException($"no such directory: {target}");
        }

        var whole = target.TrimEnd('/');
        var slash = whole.LastIndexOf('/');
        return new CopyDestination(
            slash switch
            {
                < 0 => ".",
                0 => "/",
                _ => whole[..slash],
            },
            whole[(slash + 1)..]
        );
    }

    private static string NameOf(string path) => Path.GetFileName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));
}

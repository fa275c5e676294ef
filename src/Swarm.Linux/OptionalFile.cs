namespace Swarm.Linux;

/// <summary>Reads files that a machine need not have, such as /etc/resolv.conf.</summary>
public static class OptionalFile
{
    /// <summary>
    /// Returns the text of a file, or `null` if there is none. <see cref="File.Exists"/> cannot tell this: it is true for a
    /// symbolic link whose target is gone.
    /// </summary>
    public static string? Text(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Returns the lines of a file, or none if there is no file.</summary>
    public static string[] Lines(string path) => Text(path)?.Split('\n', StringSplitOptions.TrimEntries) ?? [];
}

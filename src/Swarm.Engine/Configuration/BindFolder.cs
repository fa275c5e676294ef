namespace Swarm.Engine.Configuration;

/// <summary>A folder that bind mounts find at another path, so that nodes of a lab can have the folders of real machines.</summary>
/// <param name="Folder">Absolute path of the folder.</param>
/// <param name="Path">Absolute path that requests name. Paths below it are in the folder, too.</param>
public sealed record BindFolder(string Folder, string Path, bool IsReadOnly)
{
    /// <summary>Parses FOLDER:PATH[:ro]. A relative folder starts at the current directory.</summary>
    /// <exception cref="FormatException">The text has another form, or the path is not absolute.</exception>
    public static BindFolder Parse(string text) =>
        text.Split(':') is [{ Length: > 0 } folder, ['/', ..] path, .. var mode] && mode is [] or ["ro"] or ["rw"]
            ? new BindFolder(Normal(folder), Normal(path), mode is ["ro"])
            : throw new FormatException($"invalid folder '{text}': use FOLDER:/PATH or FOLDER:/PATH:ro");

    public override string ToString() => $"{Folder}:{Path}{(IsReadOnly ? ":ro" : "")}";

    /// <summary>Returns the path without a trailing slash, and without parts such as `..`.</summary>
    public static string Normal(string path) => System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path));
}

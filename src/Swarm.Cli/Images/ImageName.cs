using Swarm.Images.Images;

namespace Swarm.Cli.Images;

/// <summary>Splits and completes image names.</summary>
internal static class ImageName
{
    /// <summary>Splits host:5000/team/app:1.0 before the tag, which may be empty.</summary>
    public static (string Repository, string Tag) Split(string name)
    {
        var colon = name.LastIndexOf(':');
        return colon > name.LastIndexOf('/') ? (name[..colon], name[(colon + 1)..]) : (name, "");
    }

    /// <summary>Returns the short form of a name, with its tag: docker.io/library/nginx becomes nginx:latest.</summary>
    public static string Familiar(string name)
    {
        const string hub = "docker.io/",
            library = "library/";
        var path = name.StartsWith(hub, StringComparison.Ordinal) ? name[hub.Length..] : name;
        var isOfficial = path.StartsWith(library, StringComparison.Ordinal) && path.Count(letter => letter == '/') == 1;
        return ImageReference.TryParse(name, out _) is null ? name : WithTag(isOfficial ? path[library.Length..] : path);
    }

    /// <summary>Returns whether the text looks like an id as `image ls` prints it. A tag would turn it into a name.</summary>
    public static bool IsShortId(string text) => text.Length == 12 && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Adds ":latest" to a name without tag or digest.</summary>
    public static string WithTag(string name) =>
        name.Contains('@', StringComparison.Ordinal) || Split(name).Tag.Length > 0 ? name : name + ":latest";
}

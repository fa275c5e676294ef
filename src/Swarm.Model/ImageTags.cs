namespace Swarm.Model;

/// <summary>Compares valid names of images, also where the engine's parser is out of reach.</summary>
public static class ImageTags
{
    /// <summary>Returns the one spelling of a tag that engines use, such as app:latest for docker.io/library/app.</summary>
    public static string NameOf(string tag)
    {
        var path = tag.Split('/') switch
        {
            ["docker.io" or "index.docker.io", "library", var official] => official,
            ["docker.io" or "index.docker.io", _, ..] parts => string.Join('/', parts[1..]),
            ["library", var official] => official,
            _ => tag,
        };
        return path.LastIndexOf(':') > path.LastIndexOf('/') ? path : path + ":latest";
    }

    /// <summary>Returns whether an image is this tag, in any spelling, with a digest.</summary>
    public static bool IsPinOf(string tag, string image) => image.Split('@') is [var name, _] && NameOf(name) == NameOf(tag);

    /// <summary>Returns whether a name begins with the host of a registry.</summary>
    public static bool NamesRegistry(string name) =>
        name.Split('/') is [var first, _, ..]
        && (first.AsSpan().ContainsAny('.', ':') || first == "localhost" || first.Any(char.IsAsciiLetterUpper));
}

using Swarm.Images;

namespace Swarm.Engine.Files;

/// <summary>An absolute, normalized path in a container, as specified by a client.</summary>
/// <param name="Clean">Starts with a slash. ".." is resolved lexically, as in Docker's clients.</param>
/// <param name="Follows">The path ended in "/" or "/.", so a link at its end is followed.</param>
/// <param name="Base">Last component for names in archives: "." if the path ended in "/." or "/./", "/" for the root.</param>
internal sealed record ContainerPath(string Clean, bool Follows, string Base)
{
    /// <exception cref="EngineException">400: the path is empty or contains a zero byte.</exception>
    public static ContainerPath Parse(string path)
    {
        if (path.Length == 0)
        {
            throw EngineException.BadRequest("bad parameter: path cannot be empty");
        }

        if (path.Contains('\0', StringComparison.Ordinal))
        {
            throw EngineException.BadRequest("bad parameter: path contains a zero byte");
        }

        var parts = new List<string>();
        foreach (var part in path.Split('/'))
        {
            if (part == "..")
            {
                parts.RemoveRange(Math.Max(0, parts.Count - 1), Math.Min(1, parts.Count));
            }
            else if (part is not ("" or "."))
            {
                parts.Add(part);
            }
        }

        var end = path.TrimEnd('/');
        var endsInDot = end is "." || end.EndsWith("/.", StringComparison.Ordinal);
        var name =
            endsInDot ? "."
            : parts.Count == 0 ? "/"
            : parts[^1];
        return new ContainerPath("/" + string.Join('/', parts), endsInDot || path.EndsWith('/') || parts.Count == 0, name);
    }

    public string Parent => Clean[..Math.Max(1, Clean.LastIndexOf('/'))];

    public string Name => Clean[(Clean.LastIndexOf('/') + 1)..];
}

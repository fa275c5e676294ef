namespace Swarm.Api.Client;

/// <summary>Escapes the names of objects for the path of a request.</summary>
public static class ApiPath
{
    /// <exception cref="FormatException">The name would lead to another path.</exception>
    public static string Segment(string name) =>
        name switch
        {
            "" => throw new FormatException("invalid name or ID: value is empty"),
            "." or ".." => throw new FormatException($"invalid name: {name}"),
            _ => Uri.EscapeDataString(name),
        };

    /// <summary>Keeps slashes, which the names of images and links contain. Containers' names may start with one.</summary>
    /// <inheritdoc cref="Segment"/>
    public static string Segments(string name) =>
        string.Join('/', name.Split('/', StringSplitOptions.RemoveEmptyEntries).DefaultIfEmpty("").Select(Segment));
}

namespace Swarm.Api.Client;

/// <summary>Escapes the names of objects for the path of a request.</summary>
public static class ApiPath
{
    /// <exception cref="FormatException">The name would lead to another path.</exception>
    public static string Segment(string name) => Segments(name).Replace("/", "%2F", StringComparison.Ordinal);

    /// <summary>Keeps slashes, which the names of images and links contain.</summary>
    /// <inheritdoc cref="Segment"/>
    public static string Segments(string name)
    {
        // An empty name would address the list of all objects.
        if (name.Length == 0)
        {
            throw new FormatException("invalid name or ID: value is empty");
        }

        var parts = name.Split('/');
        if (parts.Any(part => part is "." or ".."))
        {
            throw new FormatException($"invalid name: {name}");
        }

        return string.Join('/', parts.Select(Uri.EscapeDataString));
    }
}

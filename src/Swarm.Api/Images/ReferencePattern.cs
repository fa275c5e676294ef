using Swarm.Images.Dockerfiles;

namespace Swarm.Api.Images;

/// <summary>
/// The `reference` filter: a shell pattern for the familiar name, with or without the tag. `*` does not match a slash.
/// </summary>
internal sealed class ReferencePattern(Wildcard wildcard)
{
    public static ReferencePattern Parse(string pattern) => new(Patterns.Path(pattern));

    /// <param name="name">A name with a tag or a digest, such as busybox:latest.</param>
    public bool Matches(string name)
    {
        var end = name.Contains('@') ? name.IndexOf('@') : name.LastIndexOf(':');
        return wildcard.IsMatch(name) || wildcard.IsMatch(name[..end]);
    }
}

namespace Swarm.Compose.Mounts;

/// <summary>Where the tasks find the source of a mount.</summary>
/// <param name="Name">The volume or the path that they mount.</param>
internal abstract record Home(string Name)
{
    /// <summary>Like a path, it begins with the location of each home that contains this one.</summary>
    internal virtual string Location => Name;
}

/// <summary>At a path on each node.</summary>
internal sealed record OnNode(string Name) : Home(Name)
{
    public override string ToString() => $"{Name} on the nodes";
}

/// <summary>In a copy of the project's files.</summary>
internal sealed record InCopy() : Home("");

/// <param name="Root">The path that the volume stands for: the source, or a directory above it. A named volume has none.</param>
internal sealed record InVolume(string Name, string? Subpath, string? Root) : Home(Name)
{
    internal override string Location => Path.Join(Name, Subpath);

    public override string ToString() => $"volume {Name}";
}

/// <summary>In a volume without a name.</summary>
internal sealed record InAnonymous() : Home("");

namespace Swarm.Compose.Tree;

/// <summary>The position of a value, for messages.</summary>
/// <param name="File">The file as the user named it.</param>
/// <param name="Line">Line number, starting at 1.</param>
public sealed record Origin(string File, long Line)
{
    /// <summary>A variable that the text at this position needs, and that is not set. Values derived from the text inherit it.</summary>
    internal string? Unset { get; init; }

    public override string ToString() => $"{File}:{Line}";
}

namespace Swarm.Images.Dockerfiles;

/// <summary>A parsed Dockerfile instruction.</summary>
/// <param name="Name">The keyword in upper case.</param>
/// <param name="Original">The whole line with joined continuations, as shown in the step's title.</param>
/// <param name="Flags">Flags as written, such as --from=x.</param>
/// <param name="Arguments">The rest of the line after the flags.</param>
/// <param name="Line">First line, starting at 1; 0 for generated instructions.</param>
/// <param name="LastLine">Last line, including here-documents.</param>
public sealed record Instruction(
    string Name,
    string Original,
    IReadOnlyList<string> Flags,
    string Arguments,
    int Line,
    int LastLine,
    IReadOnlyList<HereDocument> Documents
)
{
    /// <summary>Comment lines directly above the instruction, without the leading "#".</summary>
    public IReadOnlyList<string> Comment { get; init; } = [];

    /// <summary>Returns the text of the comment `# NAME DESCRIPTION` about a stage or an argument; empty if there is none.</summary>
    public string DescriptionOf(string name, StringComparison comparison)
    {
        var start = name + " ";
        return Comment.FirstOrDefault(line => line.StartsWith(start, comparison))?[start.Length..].Trim() ?? "";
    }
}

/// <param name="Literal">The delimiter was quoted, so the content is not expanded.</param>
public sealed record HereDocument(string Name, string Content, bool Literal);

/// <param name="Escape">The escape character, set by a directive.</param>
/// <param name="Checks">Value of the `check` directive; empty if there is none.</param>
/// <param name="EmptyContinuations">Last lines of the instructions that contain an empty continuation line.</param>
public sealed record Dockerfile(IReadOnlyList<Instruction> Instructions, char Escape, string Checks, IReadOnlyList<int> EmptyContinuations)
{
    /// <summary>Pays for the evaluation of the instructions.</summary>
    public DockerfileBudget Budget { get; private init; } = new();

    /// <summary>Returns the file for another evaluation, which has a budget of its own.</summary>
    public Dockerfile Again() => this with { Budget = new() };

    /// <inheritdoc cref="Expansion.Word"/>
    public string Expand(string word, Func<string, string?> lookup) => Expansion.Word(word, lookup, Escape, Budget);
}

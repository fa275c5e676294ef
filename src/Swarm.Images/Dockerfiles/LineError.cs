namespace Swarm.Images.Dockerfiles;

/// <summary>Inner exception of a Dockerfile error, which carries the line number.</summary>
/// <param name="line">Line number, starting at 1.</param>
public sealed class LineError(int line) : Exception
{
    public int Line { get; } = line;
}

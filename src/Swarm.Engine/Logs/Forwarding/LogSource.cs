using System.Text;
using Swarm.Engine.Records;

namespace Swarm.Engine.Logs.Forwarding;

/// <summary>Container metadata for log receivers.</summary>
/// <param name="Tag">Value of the "tag" option; defaults to the first twelve digits of the container id.</param>
/// <param name="Attributes">Labels and environment variables selected by the log options.</param>
internal sealed record LogSource(ContainerRecord Container, string Tag, IReadOnlyDictionary<string, string> Attributes)
{
    public const int Informational = 6,
        Error = 3;

    /// <summary>Returns the severity (RFC 5424) of a line.</summary>
    public static int SeverityOf(LogLine line) => line.IsStderr ? Error : Informational;

    /// <summary>Returns the text without the line break.</summary>
    public static ReadOnlyMemory<byte> Message(LogLine line) => IsPartial(line) ? line.Text : line.Text[..^1];

    public static string Text(LogLine line) => Encoding.UTF8.GetString(Message(line).Span);

    /// <summary>Returns whether the line continues in the next record.</summary>
    public static bool IsPartial(LogLine line) => line.Text.Length == 0 || line.Text.Span[^1] != '\n';
}

using System.Text;
using System.Text.Json;

namespace Swarm.Engine.Logs;

/// <param name="Tail">Maximum number of lines from the end; <c>null</c> for all lines.</param>
public sealed record LogRequest(
    bool Stdout,
    bool Stderr,
    bool Follow,
    bool Timestamps,
    DateTimeOffset? Since,
    DateTimeOffset? Until,
    int? Tail
);

/// <param name="Text">The text with its line break, which is missing if the line continues in the next record.</param>
public readonly record struct LogLine(bool IsStderr, DateTimeOffset Time, ReadOnlyMemory<byte> TimeText, ReadOnlyMemory<byte> Text)
{
    /// <summary>A JSON object with string values; empty if there are no attributes.</summary>
    public ReadOnlyMemory<byte> Attributes { get; init; }

    /// <summary>Prepends the attributes, as `docker logs --details` prints them.</summary>
    public LogLine WithDetails() => this with { Text = (byte[])[.. Encoding.UTF8.GetBytes(Details() + " "), .. Text.Span] };

    /// <summary>Returns the attributes as URL-encoded NAME=VALUE pairs with commas between them.</summary>
    public string Details()
    {
        if (Attributes.IsEmpty)
        {
            return "";
        }

        using var document = JsonDocument.Parse(Attributes);
        return string.Join(
            ',',
            document
                .RootElement.EnumerateObject()
                .Select(pair => $"{Uri.EscapeDataString(pair.Name)}={Uri.EscapeDataString(pair.Value.GetString() ?? "")}")
        );
    }
}

using System.Text.Json;
using System.Text.RegularExpressions;

namespace Swarm.Images.Dockerfiles;

/// <summary>
/// Checks the frontend that a build names with `# syntax=` or BUILDKIT_SYNTAX. No frontend is fetched: every release of
/// version 1 of the Dockerfile language extends the earlier ones, so the builder reads them all.
/// </summary>
public static partial class DockerfileSyntax
{
    private const string Argument = "BUILDKIT_SYNTAX",
        BuiltIn = "dockerfile.v0";

    /// <summary>Returns whether an image is a frontend for version 0 or 1 of the Dockerfile language, or a mirror of one.</summary>
    public static bool IsKnown(string frontend) =>
        frontend == BuiltIn
        || (Frontend().Match(frontend) is { Success: true } match && !LaterVersion().IsMatch(match.Groups["tag"].Value));

    /// <param name="arguments">Build arguments of the client.</param>
    /// <exception cref="EngineException">501: the file is written for another frontend.</exception>
    public static void Check(string text, IReadOnlyDictionary<string, string?> arguments)
    {
        var (named, line) = arguments.GetValueOrDefault(Argument) is { Length: > 0 } given ? (given, 0) : Find(text);
        if (named?.Trim().Split(' ')[0] is { } frontend && !IsKnown(frontend))
        {
            throw new EngineException(
                501,
                $"unsupported frontend {frontend}: only version 1 of docker/dockerfile is supported. If the file is an ordinary "
                    + $"Dockerfile, remove its syntax line or set the build argument {Argument}=docker/dockerfile:1",
                line > 0 ? new LineError(line) : null
            );
        }
    }

    /// <summary>Finds the frontend in BuildKit's forms: `# syntax=`, `// syntax=` and a JSON field. A shebang may come first.</summary>
    private static (string? Frontend, int Line) Find(string text)
    {
        var lines = DockerfileReader.LinesOf(text);
        var first = lines[0].StartsWith("#!", StringComparison.Ordinal) ? 1 : 0;
        for (var at = first; at < lines.Length && Directive().Match(lines[at]) is { Success: true } match; at++)
        {
            if (match.Groups[1].Value.Equals("syntax", StringComparison.OrdinalIgnoreCase))
            {
                return (match.Groups[2].Value, at + 1);
            }
        }

        return (FieldOf(string.Join('\n', lines[first..])), first + 1);
    }

    private static string? FieldOf(string text)
    {
        if (!text.AsSpan().TrimStart().StartsWith('{'))
        {
            return null;
        }

        try
        {
            using var document = JsonDocument.Parse(text);
            return document.RootElement.TryGetProperty("syntax", out var field) && field.ValueKind == JsonValueKind.String
                ? field.GetString()
                : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return null; // the reader of Dockerfiles reports the line
        }
    }

    [GeneratedRegex(@"^\s*(?:#|//)\s*(syntax|escape|check)\s*=\s*(\S(?:.*\S)?)\s*\z", RegexOptions.IgnoreCase)]
    private static partial Regex Directive();

    [GeneratedRegex(@"(?:^|/)dockerfile(?:-upstream)?(?::(?<tag>[\w.-]+))?(?:@\w+:[0-9a-f]+)?\z")]
    private static partial Regex Frontend();

    [GeneratedRegex(@"^(?:[2-9]|[1-9][0-9])(?:[.-]|\z)")]
    private static partial Regex LaterVersion();
}

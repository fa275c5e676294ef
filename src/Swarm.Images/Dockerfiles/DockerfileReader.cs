using System.Text;
using System.Text.RegularExpressions;

namespace Swarm.Images.Dockerfiles;

/// <summary>
/// Parses a Dockerfile into instructions: directives, comments, continuations, flags and here-documents (Dockerfile
/// reference, "Format"). Does not interpret the instructions.
/// </summary>
public sealed partial class DockerfileReader
{
    /// <summary>Maximum size of a Dockerfile in bytes.</summary>
    public const int MaxSize = 4 << 20;

    /// <summary>The format has no limit, but an image with this many history entries could not be used for containers.</summary>
    private const int MaxInstructions = 10_000;

    private const int MaxLines = 250_000;

    /// <summary>Maximum number of here-documents of an instruction, whose words are each compared with all of them.</summary>
    private const int MaxDocuments = 1000;

    /// <summary>Each of these costs a search to the end of the file.</summary>
    private const int MaxUnterminated = 1000;

    private static readonly HashSet<string> Known =
    [
        "ADD",
        "ARG",
        "CMD",
        "COPY",
        "ENTRYPOINT",
        "ENV",
        "EXPOSE",
        "FROM",
        "HEALTHCHECK",
        "LABEL",
        "MAINTAINER",
        "ONBUILD",
        "RUN",
        "SHELL",
        "STOPSIGNAL",
        "USER",
        "VOLUME",
        "WORKDIR",
    ];

    private static readonly HashSet<string> HereDocumentInstructions = ["ADD", "COPY", "RUN"];

    private readonly string[] _lines;
    private readonly DockerfileBudget _budget = new();
    private readonly List<int> _emptyContinuations = [];
    private readonly List<string> _comment = [];
    private char _escape = '\\';
    private string _checks = "";
    private int _at;
    private int _unterminated;

    private DockerfileReader(string text) => _lines = LinesOf(text);

    /// <exception cref="EngineException">400: the text is too long.</exception>
    public static string[] LinesOf(string text)
    {
        if (Encoding.UTF8.GetByteCount(text) > MaxSize || text.AsSpan().Count('\n') > MaxLines)
        {
            throw EngineException.BadRequest($"dockerfile parse error: the file exceeds the limit of {MaxSize} bytes or {MaxLines} lines");
        }

        return text.TrimStart('\uFEFF').Replace("\r\n", "\n", StringComparison.Ordinal).Split('\n');
    }

    /// <exception cref="EngineException">400 with Docker's error message and the line number.</exception>
    public static Dockerfile Read(string text)
    {
        var reader = new DockerfileReader(text);
        reader.ReadDirectives();
        var instructions = new List<Instruction>();
        while (reader.Next() is { } instruction)
        {
            instructions.Add(instruction);
            if (instructions.Count > MaxInstructions)
            {
                throw EngineException.BadRequest($"dockerfile parse error: more than {MaxInstructions} instructions");
            }
        }

        return instructions.Count > 0
            ? new Dockerfile(instructions, reader._escape, reader._checks, reader._emptyContinuations)
            : throw EngineException.BadRequest("file with no instructions");
    }

    /// <summary>Parses a single instruction: an ONBUILD trigger or a --change option.</summary>
    public static Instruction ReadOne(string line, char escape)
    {
        var reader = new DockerfileReader(line) { _escape = escape };
        return reader.Next() ?? throw EngineException.BadRequest("file with no instructions");
    }

    public static EngineException ErrorAt(int line, string message) =>
        new(400, $"dockerfile parse error on line {line}: {message}", new LineError(line));

    /// <summary>Reads parser directives: comments of the form `# key=value` at the top of the file.</summary>
    private void ReadDirectives()
    {
        var seen = new HashSet<string>();
        for (; _at < _lines.Length && Directive().Match(_lines[_at]) is { Success: true } match; _at++)
        {
            var name = match.Groups[1].Value.ToLowerInvariant();
            if (name is not ("escape" or "syntax" or "check"))
            {
                return;
            }

            if (!seen.Add(name))
            {
                throw ErrorAt(_at + 1, $"only one {name} parser directive can be used");
            }

            if (name == "check")
            {
                _checks = match.Groups[2].Value;
            }
            else if (name == "escape")
            {
                _escape = match.Groups[2].Value is "\\" or "`"
                    ? match.Groups[2].Value[0]
                    : throw ErrorAt(_at + 1, $"invalid escape token '{match.Groups[2].Value}' does not match ` or \\");
            }
        }
    }

    private Instruction? Next()
    {
        _comment.Clear();
        for (; _at < _lines.Length && IsBlankOrComment(_lines[_at]); _at++)
        {
            if (_lines[_at].AsSpan().Trim() is "" or "#")
            {
                _comment.Clear();
            }
            else
            {
                _comment.Add(_lines[_at].Trim(' ', '\t', '#'));
            }
        }

        if (_at >= _lines.Length)
        {
            return null;
        }

        var start = _at + 1;
        var text = ReadJoined();
        var space = text.AsSpan().IndexOfAny(' ', '\t');
        var name = (space < 0 ? text : text[..space]).ToUpperInvariant();
        if (!Known.Contains(name))
        {
            throw ErrorAt(start, $"unknown instruction: {name}{Suggestion.For(name, [.. Known])}");
        }

        var (flags, arguments) = Flags(space < 0 ? "" : text[space..].Trim());
        var inner = name == "ONBUILD" ? arguments.Split([' ', '\t'], 2)[0].ToUpperInvariant() : name;
        var documents = HereDocumentInstructions.Contains(inner) ? ReadDocuments(arguments, start) : [];
        return new Instruction(name, text, flags, arguments, start, _at, documents) { Comment = [.. _comment] };
    }

    /// <summary>Reads a line and joins its continuations, skipping comments and blank lines.</summary>
    private string ReadJoined()
    {
        var text = new StringBuilder();
        var hasEmptyLine = false;
        for (var first = true; _at < _lines.Length; first = false)
        {
            var line = _lines[_at++];
            if (!first && IsBlankOrComment(line))
            {
                hasEmptyLine |= line.AsSpan().Trim().IsEmpty;
                continue;
            }

            if (first)
            {
                line = line.TrimStart();
            }

            var end = line.AsSpan().TrimEnd(" \t").Length;
            if (end == 0 || line[end - 1] != _escape || (end > 1 && line[end - 2] == _escape))
            {
                text.Append(line);
                break;
            }

            text.Append(line, 0, end - 1);
        }

        if (hasEmptyLine)
        {
            _emptyContinuations.Add(_at);
        }

        return text.ToString().Trim();
    }

    private List<HereDocument> ReadDocuments(string arguments, int start)
    {
        var documents = new List<HereDocument>();
        if (arguments.StartsWith('[') || !arguments.Contains("<<", StringComparison.Ordinal))
        {
            return documents;
        }

        foreach (var opening in HereDocumentWords.Split(arguments, _escape).Select(HereDocumentWords.Parse).OfType<HereDocumentOpening>())
        {
            if (documents.Count == MaxDocuments)
            {
                throw ErrorAt(start, $"the instruction exceeds the limit of {MaxDocuments} heredocs");
            }

            var end = Array.FindIndex(_lines, _at, line =>
            {
                _budget.Step(4 + line.Length);
                return Strip(line).SequenceEqual(opening.Name);
            });
            if (end >= 0)
            {
                var content = string.Concat(_lines[_at..end].Select(line => $"{Strip(line)}\n"));
                documents.Add(new HereDocument(opening.Name, content, opening.IsLiteral));
                _at = end + 1;
            }
            else if (opening.IsCertain)
            {
                throw ErrorAt(start, "unterminated heredoc");
            }
            else if (++_unterminated > MaxUnterminated)
            {
                throw ErrorAt(start, $"more than {MaxUnterminated} << operators open no heredoc");
            }

            ReadOnlySpan<char> Strip(ReadOnlySpan<char> line) => opening.StripsTabs ? line.TrimStart('\t') : line;
        }

        return documents;
    }

    /// <summary>Splits off leading words that start with two dashes.</summary>
    private static (IReadOnlyList<string> Flags, string Arguments) Flags(string arguments)
    {
        var flags = new List<string>();
        var rest = arguments.AsSpan();
        while (rest.StartsWith("--"))
        {
            var flag = rest.IndexOfAny(' ', '\t') is >= 0 and var space ? rest[..space] : rest;
            rest = rest[flag.Length..].TrimStart();
            if (flag is "--")
            {
                break;
            }

            flags.Add(flag.ToString());
            Words.CheckCount(flags.Count);
        }

        return (flags, rest.ToString());
    }

    private static bool IsBlankOrComment(string line) => line.AsSpan().TrimStart() is { IsEmpty: true } or ['#', ..];

    [GeneratedRegex(@"^\s*#\s*([a-zA-Z][a-zA-Z0-9]*)\s*=\s*(\S(?:.*\S)?)\s*\z")]
    private static partial Regex Directive();
}

using System.Text;
using Swarm.Compose.Tree;
using Swarm.Engine.Configuration;
using Swarm.Linux;

namespace Swarm.Compose.Variables;

/// <summary>
/// Parses environment files (`.env`, `env_file`) with lines such as `NAME=value`, `export NAME=value` or `NAME: value`, and
/// comments after #. Values are unquoted, in 'single' quotes (literal) or in "double" quotes (with escapes). Quoted values may
/// span lines. Variables are expanded except in single quotes.
/// </summary>
internal sealed class EnvironmentFile
{
    /// <summary>Size limit of an environment file.</summary>
    private const int MaxBytes = 1 << 20;

    private const string Export = "export";

    private readonly string _text;
    private readonly string _file;
    private readonly ComposeBudget _budget;
    private readonly OrderedDictionary<string, string?> _found = new(StringComparer.Ordinal);
    private readonly Interpolation _interpolation;
    private readonly UnsetSources _sources;

    /// <summary>The variables whose value is not the text after the sign.</summary>
    private readonly List<string> _changed = [];
    private int _at;
    private int _line = 1;

    /// <summary>The line on which the current variable begins.</summary>
    private int _start;

    private EnvironmentFile(
        string text,
        string file,
        Func<string, string?> lookUp,
        Action<string>? warn,
        ComposeBudget budget,
        UnsetSources? sources
    )
    {
        (_text, _file, _budget) = (text, file, budget);
        _sources = sources ?? new UnsetSources(_ => null);
        _interpolation = new Interpolation(name => lookUp(name) ?? _found.GetValueOrDefault(name), Unset, budget) { UnsetIn = _sources.Of };

        void Unset(string name)
        {
            var warning = $"{file}:{_start}: variable {name} is not set: using an empty string. Single quotes keep a dollar sign";
            budget.AddText(warning.Length, new Origin(file, _start));
            warn?.Invoke(warning);
        }
    }

    /// <summary>Parses a file. A name without `=` has the value <c>null</c>, which means that it is inherited.</summary>
    /// <param name="lookUp">Variables that values can refer to, in addition to those of the file itself.</param>
    /// <param name="warn">Is told of variables that values refer to and that are not set.</param>
    /// <exception cref="ComposeException">The file is malformed or cannot be read, or the budget is spent.</exception>
    internal static OrderedDictionary<string, string?> Read(
        string file,
        Func<string, string?> lookUp,
        Action<string> warn,
        ComposeBudget budget,
        UnsetSources sources
    ) => Parse(Load(file, budget), file, lookUp, warn, budget, sources);

    /// <summary>Parses a file as docker's client does: everything after the first `=` is the value, including quotes.</summary>
    /// <exception cref="ComposeException">The file is malformed or cannot be read, or the budget is spent.</exception>
    internal static OrderedDictionary<string, string?> ReadRaw(string file, ComposeBudget budget)
    {
        var found = new OrderedDictionary<string, string?>(StringComparer.Ordinal);
        try
        {
            var lines = VariableFile.Parse(Load(file, budget), file);
            budget.AddValues(lines.Count, new Origin(file, 1));
            foreach (var parts in lines.Select(line => line.Split('=', 2)))
            {
                found[parts[0]] = parts.ElementAtOrDefault(1);
            }
        }
        catch (TextFileException e)
        {
            throw new ComposeException(e.Message, e);
        }

        return found;
    }

    internal static OrderedDictionary<string, string?> Parse(
        string text,
        string file,
        Func<string, string?> lookUp,
        Action<string>? warn = null,
        ComposeBudget? budget = null,
        UnsetSources? sources = null
    )
    {
        var reader = new EnvironmentFile(text, file, lookUp, warn, budget ?? new ComposeBudget(), sources);
        reader.ReadAll();
        return reader._found;
    }

    /// <summary>Parses the `env_file` of a service, and warns of values that docker's `stack deploy` would read otherwise.</summary>
    /// <inheritdoc cref="Read"/>
    internal static OrderedDictionary<string, string?> ReadForService(
        string file,
        Func<string, string?> lookUp,
        Action<string> warn,
        ComposeBudget budget,
        UnsetSources sources
    )
    {
        var reader = new EnvironmentFile(Load(file, budget), file, lookUp, warn, budget, sources);
        reader.ReadAll();
        if (reader._changed.Count > 0)
        {
            warn(
                $"{file}: quotes, comments or variables were resolved in {string.Join(", ", reader._changed)}. 'format: raw' keeps the text"
            );
        }

        return reader._found;
    }

    private static string Load(string file, ComposeBudget budget)
    {
        var at = new Origin(file, 1);
        budget.Open(at);
        try
        {
            var text = TextFile.Read(file, maxBytes: MaxBytes);
            budget.AddText(text.Length, at);
            budget.Step(text.AsSpan().Count('\n') + text.AsSpan().Count('\r'), at);
            return text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ComposeException(e is TextFileException ? e.Message : $"{file}: {e.Message}", e);
        }
    }

    private void ReadAll()
    {
        while (_at < _text.Length)
        {
            var line = Peek();
            if (line.Trim() is "" || line.TrimStart().StartsWith('#'))
            {
                NextLine();
                continue;
            }

            ReadOne(line);
        }
    }

    private void ReadOne(string line)
    {
        _start = _line;
        _budget.AddValues(1, new Origin(_file, _start));
        var sign = line.IndexOf('=', StringComparison.Ordinal);
        if (line.IndexOf(": ", StringComparison.Ordinal) is >= 0 and var colon && (sign < 0 || colon < sign))
        {
            sign = colon;
        }

        var name = (sign < 0 ? line : line[..sign]).Trim();
        if (name.StartsWith(Export, StringComparison.Ordinal) && name.Length > Export.Length && char.IsWhiteSpace(name[Export.Length]))
        {
            name = name[Export.Length..].TrimStart();
        }

        if (name.Length == 0 || name.Any(c => char.IsWhiteSpace(c) || c is '"' or '\'' or '$'))
        {
            // The line may be the second one of a secret without quotes.
            throw Error("invalid variable name");
        }

        if (sign < 0)
        {
            _found[name] = null;
            NextLine();
            return;
        }

        _at += sign + 1;
        while (_at < _text.Length && _text[_at] is ' ' or '\t')
        {
            _at++;
        }

        var first = _at < _text.Length ? _text[_at] : '\n';
        _found[name] = first switch
        {
            '\'' => Quoted('\''),
            '"' => Interpolated(Quoted('"')),
            _ => Interpolated(Unquoted(line[(sign + 1)..])),
        };
        _sources.Note(name, first == '\'' ? null : _interpolation.LastUnset);
        if (_found[name] != line[(sign + 1)..])
        {
            _changed.Add(name);
        }
    }

    /// <param name="text">The rest of the line after the sign.</param>
    private string Unquoted(string text)
    {
        NextLine();
        var comment = text.Replace('\t', ' ').IndexOf(" #", StringComparison.Ordinal);
        return (comment < 0 ? text : text[..comment]).Trim();
    }

    private string Quoted(char quote)
    {
        var value = new StringBuilder();
        for (_at++; _at < _text.Length && _text[_at] != quote; _at++)
        {
            if (_text[_at] == '\\' && _at + 1 < _text.Length)
            {
                _at++;
                value.Append(
                    _text[_at] == quote ? quote.ToString()
                    : quote == '"' ? Escaped()
                    : "\\" + _text[_at]
                );
            }
            else
            {
                value.Append(_text[_at]);
            }

            _line += _text[_at] == '\n' ? 1 : 0;
        }

        if (_at >= _text.Length)
        {
            throw Error("unterminated quote");
        }

        _at++;
        var rest = Peek().Trim();
        if (rest.Length > 0 && !rest.StartsWith('#'))
        {
            throw new ComposeException($"{_file}:{_line}: unexpected text after the closing quote");
        }

        NextLine();
        return value.ToString();
    }

    /// <summary>
    /// Returns the meaning of a backslash and the character after it, to which <see cref="_at"/> points. As in Compose, a
    /// backslash without a meaning stays, so that regular expressions and paths of Windows do not change.
    /// </summary>
    private string Escaped()
    {
        const int octalDigits = 3;
        switch (_text[_at])
        {
            case 'a':
                return "\a";
            case 'b':
                return "\b";
            case 'f':
                return "\f";
            case 'n':
                return "\n";
            case 'r':
                return "\r";
            case 't':
                return "\t";
            case 'v':
                return "\v";
            case '\\':
                return "\\";
            case '$':
                return "$$"; // the interpolation that follows makes one of it
            case '0' when _at + octalDigits < _text.Length && Octal(_text.AsSpan(_at + 1, octalDigits)) is { } character:
                _at += octalDigits;
                return character.ToString();
            default:
                return "\\" + _text[_at];
        }
    }

    private static char? Octal(ReadOnlySpan<char> digits)
    {
        var value = 0;
        foreach (var digit in digits)
        {
            if (digit is < '0' or > '7')
            {
                return null;
            }

            value = (value * 8) + (digit - '0');
        }

        return value <= byte.MaxValue ? (char)value : null;
    }

    private string Interpolated(string value)
    {
        try
        {
            return _interpolation.Apply(value, new Origin(_file, _start));
        }
        catch (FormatException)
        {
            // The message does not contain the value, which may be a secret.
            throw Error("the value refers to a variable with invalid syntax, or to a required variable that is not set");
        }
    }

    private string Peek()
    {
        var end = _text.IndexOf('\n', _at);
        return end < 0 ? _text[_at..] : _text[_at..end];
    }

    private void NextLine()
    {
        var end = _text.IndexOf('\n', _at);
        _at = end < 0 ? _text.Length : end + 1;
        _line++;
    }

    private ComposeException Error(string message) => new($"{_file}:{_start}: {message}");
}

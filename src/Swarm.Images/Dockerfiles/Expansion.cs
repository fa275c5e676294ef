using System.Text;

namespace Swarm.Images.Dockerfiles;

/// <summary>
/// Expands variables as described in the Dockerfile reference under "Environment replacement": $x, ${x}, with the
/// modifiers :- - :+ + :? ? and the patterns # ## % %% / //. Handles quotes and escapes like a shell.
/// </summary>
public sealed class Expansion
{
    /// <summary>Maximum nesting depth of ${a:-${b:-...}}.</summary>
    private const int MaxDepth = 64;

    /// <summary>Maximum number of characters that variables insert into one text. The kernel passes 128 KiB in a variable.</summary>
    private const int MaxInserted = 128 << 10;

    /// <summary>Messages quote this much of a text.</summary>
    private const int MaxQuoted = 1000;

    private readonly string _text;
    private readonly Func<string, string?> _lookup;
    private readonly char _escape;
    private readonly int _depth;
    private readonly DockerfileBudget _budget;
    private int _at;
    private int _inserted;

    private Expansion(string text, Func<string, string?> lookup, char escape, int depth, DockerfileBudget budget)
    {
        (_text, _lookup, _escape, _depth, _budget) = (text, lookup, escape, depth, budget);
        budget.Entries(2);
        budget.Step(2L * text.Length);
    }

    /// <summary>Expands a word and removes its quotes.</summary>
    /// <exception cref="EngineException">400: malformed substitution, an unset variable with :?, or a limit was passed.</exception>
    public static string Word(string text, Func<string, string?> lookup, char escape, DockerfileBudget budget) =>
        new Expansion(text, lookup, escape, 0, budget).Read();

    /// <summary>Expands a here-document, which keeps its quotes. A backslash makes the next character literal and is removed.</summary>
    public static string Text(string text, Func<string, string?> lookup, DockerfileBudget budget)
    {
        const char escape = '\\';
        var expansion = new Expansion(text, lookup, escape, 0, budget);
        var result = new StringBuilder();
        while (expansion._at < text.Length)
        {
            var c = text[expansion._at];
            if (c == escape && expansion._at + 1 < text.Length)
            {
                result.Append(text[expansion._at + 1]);
                expansion._at += 2;
            }
            else if (c == '$')
            {
                result.Append(expansion.ReadVariable());
            }
            else
            {
                result.Append(c);
                expansion._at++;
            }
        }

        return result.ToString();
    }

    private string Read()
    {
        var result = new StringBuilder();
        while (_at < _text.Length)
        {
            var c = _text[_at];
            switch (c)
            {
                case '\'':
                    var close = _text.IndexOf('\'', _at + 1);
                    result.Append(_text, _at + 1, (close < 0 ? throw Unterminated("'") : close) - _at - 1);
                    _at = close + 1;
                    break;
                case '"':
                    ReadQuoted(result);
                    break;
                case '$':
                    result.Append(ReadVariable());
                    break;
                default:
                    if (c == _escape && _at + 1 < _text.Length)
                    {
                        result.Append(_text[_at + 1]);
                        _at += 2;
                        break;
                    }

                    // A trailing escape character is dropped.
                    if (c != _escape)
                    {
                        result.Append(c);
                    }

                    _at++;
                    break;
            }
        }

        return result.ToString();
    }

    private void ReadQuoted(StringBuilder result)
    {
        for (_at++; ; )
        {
            if (_at >= _text.Length)
            {
                throw Unterminated("\"");
            }

            var c = _text[_at];
            if (c == '"')
            {
                _at++;
                return;
            }

            if (c == '$')
            {
                result.Append(ReadVariable());
            }
            else if (c == _escape && _at + 1 < _text.Length && (_text[_at + 1] is '"' or '$' || _text[_at + 1] == _escape))
            {
                result.Append(_text[_at + 1]);
                _at += 2;
            }
            else
            {
                result.Append(c);
                _at++;
            }
        }
    }

    private string ReadVariable()
    {
        var value = ReadValue();
        if ((_inserted += value.Length) > MaxInserted)
        {
            throw InvalidSubstitution($"the values of its variables exceed the limit of {MaxInserted} characters");
        }

        _budget.Keep(value.Length);
        return value;
    }

    private string ReadValue()
    {
        _at++;
        if (_at < _text.Length && _text[_at] == '{')
        {
            _at++;
            return ReadBraced();
        }

        var name = Name();
        return name.Length == 0 ? "$" : Lookup(name) ?? "";
    }

    private string ReadBraced()
    {
        var name = Name();
        if (name.Length == 0)
        {
            throw InvalidSubstitution(_at < _text.Length && _text[_at] == '}' ? "${}: bad substitution" : $"{Quoted}: bad substitution");
        }

        var value = Lookup(name);
        if (_at < _text.Length && _text[_at] == '}')
        {
            _at++;
            return value ?? "";
        }

        var emptyIsUnset = _at + 1 < _text.Length && _text[_at] == ':';
        if (emptyIsUnset)
        {
            _at++;
        }

        var modifier = _at < _text.Length ? _text[_at++] : '\0';
        var isUnset = value is null || (emptyIsUnset && value.Length == 0);
        var twice = !emptyIsUnset && modifier is '#' or '%' or '/' && _at < _text.Length && _text[_at] == modifier;
        _at += twice ? 1 : 0;
        var raw = RawUntilClose();
        _budget.Step(raw.Length);
        return (modifier, emptyIsUnset) switch
        {
            ('-', _) => isUnset ? Inner(raw) : value!,
            ('+', _) => isUnset ? "" : Inner(raw),
            ('?', _) when !isUnset => value!,
            ('?', _) => throw InvalidSubstitution(
                $"{name}: {(Inner(raw) is { Length: > 0 } message ? message : "is not allowed to be unset")}"
            ),
            ('#', false) => Patterns.TrimStart(value ?? "", Inner(raw), longest: twice, _budget),
            ('%', false) => Patterns.TrimEnd(value ?? "", Inner(raw), longest: twice, _budget),
            ('/', false) => Replace(value ?? "", raw, twice),
            _ => throw InvalidSubstitution($"unsupported modifier ({modifier}) in substitution"),
        };
    }

    private string Replace(string value, string raw, bool all)
    {
        var slash = raw.IndexOf('/');
        var (pattern, with) = slash < 0 ? (raw, "") : (raw[..slash], raw[(slash + 1)..]);
        return Patterns.Replace(value, Inner(pattern), Inner(with), all, _budget);
    }

    /// <summary>Expands the word of a modifier.</summary>
    private string Inner(string word)
    {
        if (_depth == MaxDepth)
        {
            throw InvalidSubstitution($"too many nested substitutions: the limit is {MaxDepth}");
        }

        // Each level holds a copy of the levels inside it.
        _budget.Keep(word.Length);
        return new Expansion(word, _lookup, _escape, _depth + 1, _budget).Read();
    }

    private string? Lookup(string name)
    {
        var value = _lookup(name);
        _budget.Entries(2);
        _budget.Step(value?.Length ?? 0);
        return value;
    }

    private string RawUntilClose()
    {
        var start = _at;
        for (var depth = 1; _at < _text.Length; _at++)
        {
            var c = _text[_at];
            if (c == _escape)
            {
                _at++;
            }
            else if (c == '$' && _at + 1 < _text.Length && _text[_at + 1] == '{')
            {
                _at++;
                depth++;
            }
            else if (c == '}' && --depth == 0)
            {
                return _text[start.._at++];
            }
        }

        throw InvalidSubstitution("syntax error: missing '}'");
    }

    /// <summary>Reads a variable name or a one-character special parameter of the shell.</summary>
    private string Name()
    {
        var start = _at;
        if (_at < _text.Length && (char.IsAsciiDigit(_text[_at]) || _text[_at] is '@' or '*' or '#' or '?' or '!'))
        {
            return _text[_at++].ToString();
        }

        while (_at < _text.Length && (char.IsAsciiLetterOrDigit(_text[_at]) || _text[_at] == '_'))
        {
            _at++;
        }

        return _text[start.._at];
    }

    private EngineException Unterminated(string quote) =>
        InvalidSubstitution($"unexpected end of statement while looking for matching {(quote == "'" ? "single" : "double")}-quote");

    private string Quoted => _text.Length > MaxQuoted ? _text[..MaxQuoted] + "..." : _text;

    private EngineException InvalidSubstitution(string why) => EngineException.BadRequest($"failed to process \"{Quoted}\": {why}");
}

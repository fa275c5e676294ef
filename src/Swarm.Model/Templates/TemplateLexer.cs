using System.Globalization;
using System.Text;

namespace Swarm.Model.Templates;

/// <summary>
/// Splits a template into text and the tokens of its actions, with trim markers and comments as in Go's text/template.
/// </summary>
internal sealed class TemplateLexer(string name, string source)
{
    /// <summary>Maximum number of words, signs and texts between actions. Each takes some hundred bytes when it is parsed.</summary>
    private const int MaxTokens = 250_000;

    private int _tokens;
    private int _position;
    private int _line = 1;
    private bool _trimsNext;

    /// <summary>Returns the next text or the tokens of the next action. Both are <c>null</c> at the end.</summary>
    internal (string? Text, IReadOnlyList<TemplateToken>? Action, int Line) Next()
    {
        while (_position < source.Length)
        {
            var line = _line;
            var open = source.IndexOf("{{", _position, StringComparison.Ordinal);
            if (open != _position)
            {
                var end = open < 0 ? source.Length : open;
                var text = source[_position..end];
                MoveTo(end);
                text = _trimsNext ? text.TrimStart() : text;
                _trimsNext = false;
                if (IsTrimMarker(open + 2))
                {
                    text = text.TrimEnd();
                }

                if (text.Length > 0)
                {
                    CountToken();
                    return (text, null, line);
                }

                continue;
            }

            if (ReadAction() is { } action)
            {
                return (null, action, line);
            }
        }

        return (null, null, _line);
    }

    internal TemplateException Error(int line, string message) => new(name, line, message);

    /// <summary>Returns <c>null</c> for a comment.</summary>
    private List<TemplateToken>? ReadAction()
    {
        MoveTo(_position + (IsTrimMarker(_position + 2) ? 3 : 2));
        _trimsNext = false;
        SkipSpace();
        if (source.AsSpan(_position).StartsWith("/*"))
        {
            var end = source.IndexOf("*/", _position, StringComparison.Ordinal);
            MoveTo(end < 0 ? throw Error(_line, "unclosed comment") : end + 2);
            SkipSpace();
            return SkipActionEnd() ? null : throw Error(_line, "comment ends before closing delimiter");
        }

        var tokens = new List<TemplateToken>();
        while (true)
        {
            var before = _position;
            SkipSpace();
            if (SkipActionEnd())
            {
                return tokens;
            }

            var isAttached = before == _position;
            tokens.Add(_position < source.Length ? ReadToken() with { IsAttached = isAttached } : throw Error(_line, "unclosed action"));
        }
    }

    private bool SkipActionEnd()
    {
        var rest = source.AsSpan(_position);
        _trimsNext = rest.StartsWith("-}}");
        var length =
            _trimsNext ? 3
            : rest.StartsWith("}}") ? 2
            : 0;
        _position += length;
        return length > 0;
    }

    private TemplateToken ReadToken()
    {
        CountToken();
        var line = _line;
        var first = source[_position];
        switch (first)
        {
            case '(' or ')' or '|' or ',' or '=':
                _position++;
                return new(Punctuation(first), first.ToString(), line);
            case ':' when source.AsSpan(_position).StartsWith(":="):
                _position += 2;
                return new(TokenKind.Declare, ":=", line);
            case '"':
                return new(TokenKind.Text, ReadQuoted('"'), line);
            case '\'':
                var character = ReadQuoted('\'');
                return character.EnumerateRunes().Count() == 1
                    ? new(TokenKind.Number, character.EnumerateRunes().First().Value.ToString(CultureInfo.InvariantCulture), line)
                    : throw Error(line, "malformed character constant: '" + character + "'");
            case '`':
                var end = source.IndexOf('`', _position + 1);
                var raw = end < 0 ? throw Error(line, "unterminated raw quoted string") : source[(_position + 1)..end];
                MoveTo(end + 1);
                return new(TokenKind.Text, raw, line);
            case '$':
                _position++;
                return new(TokenKind.Variable, "$" + ReadName(), line);
            case '.' when _position + 1 < source.Length && !char.IsAsciiDigit(source[_position + 1]):
                _position++;
                var field = ReadName();
                return field.Length == 0 ? new(TokenKind.Dot, ".", line) : new(TokenKind.Field, field, line);
            case (>= '0' and <= '9') or '-' or '+' or '.':
                var start = _position++;
                while (_position < source.Length && (char.IsAsciiLetterOrDigit(source[_position]) || source[_position] is '.' or '_'))
                {
                    _position++;
                }

                return new(TokenKind.Number, source[start.._position], line);
        }

        var word = ReadName();
        return word.Length > 0 ? new(TokenKind.Word, word, line) : throw Error(line, $"unexpected \"{first}\" in operand");
    }

    private void CountToken()
    {
        if (++_tokens > MaxTokens)
        {
            throw Error(_line, $"the template exceeds the limit of {MaxTokens} words and signs");
        }
    }

    private static TokenKind Punctuation(char character) =>
        character switch
        {
            '(' => TokenKind.Open,
            ')' => TokenKind.Close,
            '|' => TokenKind.Pipe,
            ',' => TokenKind.Comma,
            _ => TokenKind.Assign,
        };

    private string ReadName()
    {
        var start = _position;
        while (_position < source.Length && (char.IsLetterOrDigit(source[_position]) || source[_position] == '_'))
        {
            _position++;
        }

        return source[start.._position];
    }

    private string ReadQuoted(char quote)
    {
        var text = new StringBuilder();
        for (_position++; _position < source.Length && source[_position] != quote && source[_position] != '\n'; _position++)
        {
            text.Append(source[_position] == '\\' && _position + 1 < source.Length ? ReadEscape() : source.AsSpan(_position, 1));
        }

        if (_position >= source.Length || source[_position++] != quote)
        {
            throw Error(_line, quote == '"' ? "unterminated quoted string" : "unterminated character constant");
        }

        return text.ToString();
    }

    /// <summary>Reads an escape sequence and leaves the position at its last character.</summary>
    private string ReadEscape()
    {
        var escape = source[++_position];
        switch (escape)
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
            case '"' or '\'' or '\\':
                return escape.ToString();
        }

        var digits = escape switch
        {
            'x' => 2,
            'u' => 4,
            'U' => 8,
            _ => throw Error(_line, $"invalid escape \\{escape} in a quoted string"),
        };
        var hex = source.AsSpan(_position + 1, Math.Min(digits, source.Length - _position - 1));
        if (!int.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code) || !Rune.IsValid(code))
        {
            throw Error(_line, $"invalid escape \\{escape}{hex} in a quoted string");
        }

        _position += digits;
        return new Rune(code).ToString();
    }

    /// <summary>
    /// Returns whether there is a trim marker: a minus separated by white space from the action's content.
    /// </summary>
    private bool IsTrimMarker(int at) => at >= 2 && at + 1 < source.Length && source[at] == '-' && char.IsWhiteSpace(source[at + 1]);

    private void SkipSpace()
    {
        while (_position < source.Length && char.IsWhiteSpace(source[_position]))
        {
            MoveTo(_position + 1);
        }
    }

    private void MoveTo(int position)
    {
        _line += source.AsSpan(_position, position - _position).Count('\n');
        _position = position;
    }
}

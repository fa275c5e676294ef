using System.Globalization;

namespace Swarm.Model.Templates;

/// <summary>Builds the nodes of a template from its tokens.</summary>
internal sealed class TemplateParser(string name, string source, Func<string, bool> isFunction)
{
    /// <summary>Maximum depth of parentheses. The parser and the execution recurse once per level.</summary>
    private const int MaxParentheses = 200;

    private readonly TemplateLexer _lexer = new(name, source);
    private IReadOnlyList<TemplateToken> _tokens = [];
    private int _next;
    private int _line;
    private int _depth;
    private int _parentheses;
    private int _loops;

    /// <summary>Templates declared by `define` and `block`, by name.</summary>
    internal Dictionary<string, IReadOnlyList<TemplateNode>> Definitions { get; } = [];

    internal IReadOnlyList<TemplateNode> Parse() => ParseList(isRoot: true).Nodes;

    /// <summary>
    /// Parses up to the matching `end` or `else`, which remains the current token. The root is parsed to the end of the
    /// template.
    /// </summary>
    private (List<TemplateNode> Nodes, bool EndsInElse) ParseList(bool isRoot = false)
    {
        Descend();
        var nodes = new List<TemplateNode>();
        while (true)
        {
            var (text, action, line) = _lexer.Next();
            _line = line;
            if (text is not null)
            {
                nodes.Add(new TextNode(text, line));
                continue;
            }

            if (action is null)
            {
                _depth--;
                return isRoot ? (nodes, false) : throw Error("unexpected EOF");
            }

            (_tokens, _next) = (action, 0);
            if (Current is { Kind: TokenKind.Word, Value: ("end" or "else") and var keyword })
            {
                _depth--;
                _next++;
                return isRoot ? throw Error($"unexpected {{{{{keyword}}}}}") : (nodes, keyword == "else");
            }

            if (ParseAction() is { } node)
            {
                nodes.Add(node);
            }
        }
    }

    private void Descend()
    {
        if (_depth++ > Template.MaxDepth)
        {
            throw Error($"actions are nested more than {Template.MaxDepth} deep, where each else if is a level");
        }
    }

    private TemplateToken? Current => _next < _tokens.Count ? _tokens[_next] : null;

    private TemplateException Error(string message) => _lexer.Error(_line, message);

    private TemplateNode? ParseAction()
    {
        var line = _line;
        if (Current is { Kind: TokenKind.Word } word && !isFunction(word.Value))
        {
            _next++;
            switch (word.Value)
            {
                case "if" or "with":
                    return ParseBranch(word.Value, line);
                case "range":
                    return ParseRange(line);
                case "break" or "continue":
                    ExpectActionEnd(word.Value);
                    return _loops > 0
                        ? new LoopExitNode(word.Value == "break", line)
                        : throw Error($"{{{{{word.Value}}}}} outside {{{{range}}}}");
                case "define":
                    Define(ParseName("define"));
                    return null;
                case "block":
                    var name = ParseName("block", endsAction: false);
                    var argument = ParsePipeline("block");
                    Define(name);
                    return new IncludeNode(name, argument, line);
                case "template":
                    var included = ParseName("template", endsAction: false);
                    return new IncludeNode(included, Current is null ? null : ParsePipeline("template"), line);
            }

            _next--;
        }

        return new ActionNode(ParsePipeline("command"), line);
    }

    private BranchNode ParseBranch(string keyword, int line)
    {
        var condition = ParsePipeline(keyword);
        var (then, endsInElse) = ParseList();
        return new BranchNode(keyword == "with", condition, then, endsInElse ? ParseElse() : [], line);
    }

    /// <summary>Parses the part after `else`, which may be another `if` or `with` that shares the `end`.</summary>
    private List<TemplateNode> ParseElse()
    {
        if (Current is { Kind: TokenKind.Word, Value: ("if" or "with") and var keyword })
        {
            _next++;
            Descend();
            var branch = ParseBranch(keyword, _line);
            _depth--;
            return [branch];
        }

        ExpectActionEnd("else");
        var (nodes, endsInElse) = ParseList();
        return endsInElse ? throw Error("expected end; found {{else}}") : nodes;
    }

    private RangeNode ParseRange(int line)
    {
        var pipeline = ParsePipeline("range", isRange: true);
        _loops++;
        var (body, endsInElse) = ParseList();
        _loops--;
        return new RangeNode(pipeline, body, endsInElse ? ParseElse() : [], line);
    }

    private void Define(string name)
    {
        var loops = _loops;
        _loops = 0;
        var (nodes, endsInElse) = ParseList();
        _loops = loops;
        Definitions[name] = endsInElse ? throw Error("unexpected {{else}} in define clause") : nodes;
    }

    private string ParseName(string keyword, bool endsAction = true)
    {
        var name = Current is { Kind: TokenKind.Text } text
            ? text.Value
            : throw Error($"unexpected {Describe(Current)} in {keyword} clause");
        _next++;
        if (endsAction)
        {
            ExpectActionEnd(keyword);
        }

        return name;
    }

    private void ExpectActionEnd(string context)
    {
        if (Current is not null)
        {
            throw Error($"unexpected {Describe(Current)} in {context}");
        }
    }

    private Pipeline ParsePipeline(string context, bool isRange = false, bool isInParentheses = false)
    {
        var line = _line;
        var (variables, declares) = ParseVariables(isRange);
        var commands = new List<Command>();
        while (true)
        {
            commands.Add(ParseCommand(context));
            if (Current is { Kind: TokenKind.Pipe })
            {
                _next++;
                continue;
            }

            if (isInParentheses ? Current is not { Kind: TokenKind.Close } : Current is not null)
            {
                throw Error(Current is null ? "unclosed left paren" : $"unexpected {Describe(Current)} in {context}");
            }

            return new Pipeline(variables, declares, commands.ToArray(), line);
        }
    }

    private (IReadOnlyList<string> Names, bool Declares) ParseVariables(bool isRange)
    {
        if (Current is not { Kind: TokenKind.Variable } first)
        {
            return ([], false);
        }

        var after = _next + 1 < _tokens.Count ? _tokens[_next + 1].Kind : TokenKind.Dot;
        if (after is TokenKind.Declare or TokenKind.Assign)
        {
            _next += 2;
            return ([first.Value], after == TokenKind.Declare);
        }

        if (
            isRange
            && after == TokenKind.Comma
            && _next + 3 < _tokens.Count
            && _tokens[_next + 2] is { Kind: TokenKind.Variable } second
            && _tokens[_next + 3].Kind is TokenKind.Declare or TokenKind.Assign
        )
        {
            var declares = _tokens[_next + 3].Kind == TokenKind.Declare;
            _next += 4;
            return ([first.Value, second.Value], declares);
        }

        return ([], false);
    }

    private Command ParseCommand(string context)
    {
        var line = _line;
        var operands = new List<Operand>();
        while (Current is { Kind: not (TokenKind.Pipe or TokenKind.Close) })
        {
            operands.Add(ParseOperand(context));
        }

        if (operands.Count == 0)
        {
            throw Error($"missing value for {context}");
        }

        return new Command(operands.ToArray(), line);
    }

    private Operand ParseOperand(string context)
    {
        var token = _tokens[_next++];
        _line = token.Line;
        switch (token.Kind)
        {
            case TokenKind.Dot:
                return new DotOperand([], token.Line);
            case TokenKind.Field:
                return new DotOperand([token.Value, .. ParseFields()], token.Line);
            case TokenKind.Variable:
                return new VariableOperand(token.Value, ParseFields(), token.Line);
            case TokenKind.Text:
                return new LiteralOperand(token.Value, token.Line);
            case TokenKind.Number:
                return new LiteralOperand(ParseNumber(token.Value), token.Line);
            case TokenKind.Word when token.Value is "true" or "false":
                return new LiteralOperand(token.Value == "true", token.Line);
            case TokenKind.Word when token.Value == "nil":
                return new LiteralOperand(null, token.Line);
            case TokenKind.Word:
                return isFunction(token.Value)
                    ? new FunctionOperand(token.Value, token.Line)
                    : throw Error($"function \"{token.Value}\" not defined");
            case TokenKind.Open:
                if (++_parentheses > MaxParentheses)
                {
                    throw Error($"parentheses are nested more than {MaxParentheses} deep");
                }

                var inner = ParsePipeline("parenthesized pipeline", isInParentheses: true);
                _next++;
                _parentheses--;
                return new PipelineOperand(inner, ParseFields(), token.Line);
            default:
                throw Error($"unexpected {Describe(token)} in {context}");
        }
    }

    private string[] ParseFields()
    {
        var fields = new List<string>();
        while (Current is { Kind: TokenKind.Field, IsAttached: true } field)
        {
            fields.Add(field.Value);
            _next++;
        }

        return [.. fields];
    }

    private static long? ParseDigits(ReadOnlySpan<char> digits, int radix)
    {
        long value = 0;
        foreach (var character in digits)
        {
            var digit = "0123456789abcdef".AsSpan(0, radix).IndexOf(char.ToLowerInvariant(character));
            if (digit < 0 || value > (long.MaxValue - digit) / radix)
            {
                return null;
            }

            value = (value * radix) + digit;
        }

        return digits.IsEmpty ? null : value;
    }

    private object ParseNumber(string text)
    {
        var digits = text.Replace("_", "", StringComparison.Ordinal);
        var isNegative = digits.StartsWith('-');
        var magnitude = digits.AsSpan().TrimStart("+-");
        var (radix, prefix) = magnitude switch
        {
            ['0', 'x' or 'X', ..] => (16, 2),
            ['0', 'o' or 'O', ..] => (8, 2),
            ['0', 'b' or 'B', ..] => (2, 2),
            ['0', _, ..] when !magnitude.ContainsAny(".eE") => (8, 1),
            _ => (10, 0),
        };
        if (radix != 10)
        {
            if (ParseDigits(magnitude[prefix..], radix) is { } value)
            {
                return isNegative ? -value : value;
            }
        }
        else if (long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole))
        {
            return whole;
        }
        else if (double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out var real))
        {
            return real;
        }

        throw Error($"bad number syntax: \"{text}\"");
    }

    private static string Describe(TemplateToken? token) => token is { } known ? $"<{known.Value}>" : "{{end}}";
}

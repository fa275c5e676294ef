using Swarm.Compose.Tree;

namespace Swarm.Compose.Variables;

/// <summary>
/// Expands variables in values: `$NAME`, `${NAME}`, `${NAME:-default}`, `-`, `:?`, `?`, `:+`, `+`, which may be nested, and
/// `$$` for a dollar sign (compose specification, 12-interpolation). A `$` that begins no variable, as in `$1`, is kept.
/// </summary>
/// <param name="lookUp">Returns the value of a variable, or <c>null</c> if it is not set.</param>
/// <param name="unset">Receives the names of variables that are neither set nor have a default.</param>
/// <param name="budget">The budget of the project, which pays for the values of variables.</param>
internal sealed class Interpolation(Func<string, string?> lookUp, Action<string> unset, ComposeBudget? budget = null)
{
    private const int MaxDepth = 32;
    private const int StepsOfVariable = 4;

    private readonly ComposeBudget _budget = budget ?? new ComposeBudget();

    /// <summary>The position of the text that is being expanded.</summary>
    private Origin _origin = new("", 1);

    /// <summary>Returns the unset variable that the value of a variable was made from, if there is one.</summary>
    internal Func<string, string?> UnsetIn { get; init; } = _ => null;

    /// <summary>The first unset variable that the last text needed, itself or through the value of another variable.</summary>
    internal string? LastUnset { get; private set; }

    /// <summary>Expands all scalars of a value. Keys are not changed.</summary>
    internal ComposeValue Apply(ComposeValue value) =>
        value switch
        {
            ComposeScalar scalar when scalar.Text.Contains('$', StringComparison.Ordinal) => Expand(scalar),
            ComposeList list => list with { Items = [.. list.Items.Select(Apply)] },
            ComposeMap map => map.Select((_, item) => Apply(item)),
            _ => value,
        };

    /// <exception cref="FormatException">The syntax is invalid, or a required variable is not set.</exception>
    /// <exception cref="ComposeException">The budget is spent.</exception>
    internal string Apply(string text, Origin? at = null)
    {
        _origin = at ?? _origin;
        LastUnset = null;
        return Expand(text, MaxDepth);
    }

    private ComposeScalar Expand(ComposeScalar scalar)
    {
        try
        {
            var text = Apply(scalar.Text, scalar.At);
            var expanded = scalar with { Text = text, At = LastUnset is null ? scalar.At : scalar.At with { Unset = LastUnset } };

            // An empty variable results in an empty string instead of YAML's null.
            return expanded.IsNull ? expanded with { IsQuoted = true } : expanded;
        }
        catch (FormatException e)
        {
            throw new ComposeException($"{scalar.At}: {e.Message}", e);
        }
    }

    private string Expand(string text, int depth)
    {
        if (depth < 0)
        {
            throw new FormatException($"invalid interpolation format: variables are nested more than {MaxDepth} deep");
        }

        var parts = new List<string>();
        var at = 0;
        while (text.IndexOf('$', at) is >= 0 and var dollar)
        {
            parts.Add(text[at..dollar]);
            at = dollar + 1;
            _budget.Step(StepsOfVariable, _origin);
            if (at < text.Length && text[at] == '$')
            {
                at++;
                parts.Add("$");
            }
            else if (at < text.Length && text[at] == '{')
            {
                at++;
                parts.Add(Braced(text, ref at, depth));
            }
            else
            {
                parts.Add(Name(text, ref at) is { Length: > 0 } name ? Plain(name) : "$");
            }

            _budget.AddText(parts[^1].Length, _origin);
        }

        parts.Add(text[at..]);
        return string.Concat(parts);
    }

    private string Braced(string text, ref int at, int depth)
    {
        var name = Name(text, ref at);
        var sign = name.Length > 0 && at < text.Length ? text[at] : throw Invalid();
        if (sign == '}')
        {
            at++;
            return Plain(name);
        }

        // With a colon, an empty variable counts as unset.
        var emptyIsUnset = sign == ':';
        if (emptyIsUnset)
        {
            at++;
        }

        sign = at < text.Length ? text[at++] : throw Invalid();
        if (sign is not ('-' or '+' or '?') || ClosingBrace(text, at) is not { } end)
        {
            throw Invalid();
        }

        var word = text[at..end];
        _budget.AddText(word.Length, _origin);
        at = end + 1;
        var value = ValueOf(name);
        var isSet = value is not null && !(emptyIsUnset && value.Length == 0);

        // A word that is not used is not evaluated, so that it may refer to variables that are missing.
        if (isSet != (sign == '+'))
        {
            return isSet ? value! : "";
        }

        word = Expand(word, depth - 1);
        return sign != '?'
            ? word
            : throw new FormatException($"required variable {name} is missing a value{(word.Length > 0 ? ": " + word : "")}");
    }

    /// <summary>
    /// Returns the position of the brace that ends the word which begins at <paramref name="start"/>. Braces in the word
    /// belong together in pairs, as in <c>${CONF:-{"a":1}}</c>. If one has no partner, only those of variables count.
    /// </summary>
    private int? ClosingBrace(string text, int start)
    {
        var paired = ClosingBrace(text, start, ofVariables: false);
        _budget.Read((paired ?? text.Length) - start, _origin);
        return paired ?? ClosingBrace(text, start, ofVariables: true);
    }

    private static int? ClosingBrace(string text, int start, bool ofVariables)
    {
        var open = 1;
        for (var at = start; at < text.Length; at++)
        {
            if (text[at] == '{' && (!ofVariables || text[at - 1] == '$'))
            {
                open++;
            }
            else if (text[at] == '}' && --open == 0)
            {
                return at;
            }
        }

        return null;
    }

    private string Plain(string name)
    {
        if (ValueOf(name) is { } value)
        {
            return value;
        }

        unset(name);
        LastUnset ??= name;
        return "";
    }

    private string? ValueOf(string name)
    {
        LastUnset ??= UnsetIn(name);
        return lookUp(name);
    }

    /// <summary>Reads a variable's name, which is empty if none begins here.</summary>
    private static string Name(string text, ref int at)
    {
        var start = at;
        while (at < text.Length && (char.IsAsciiLetter(text[at]) || text[at] == '_' || (at > start && char.IsAsciiDigit(text[at]))))
        {
            at++;
        }

        return text[start..at];
    }

    /// <summary>The message does not contain the text, which may be a secret.</summary>
    private static FormatException Invalid() => new("invalid interpolation format: use ${NAME} for a variable and $$ for a dollar sign");
}

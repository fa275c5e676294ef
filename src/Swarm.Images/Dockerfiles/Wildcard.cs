using System.Buffers;

namespace Swarm.Images.Dockerfiles;

/// <summary>
/// A shell pattern with `*`, `?`, `[a-z]`, `[^a-z]` and escapes. It follows all ways to match at once, so a character of the text
/// costs at most one step for each part of the pattern. A regular expression with that guarantee takes too long to build for the
/// thousands of lines that a .dockerignore can have.
/// </summary>
public sealed class Wildcard
{
    /// <summary>The length of the longest path.</summary>
    private const int MaxLength = 4096;

    /// <summary>Steps are paid for in batches, because the budget is shared between threads.</summary>
    private const int Batch = 1024;

    private const int StepsOfStart = 32;

    private readonly Part[] _parts;
    private readonly string[] _sets;
    private readonly bool _isPath;

    /// <summary>The longest run of plain characters, which every match contains.</summary>
    private readonly string _plain;

    private Wildcard(Part[] parts, string[] sets, bool isPath)
    {
        (_parts, _sets, _isPath) = (parts, sets, isPath);
        var letters = string.Concat(parts.Select((part, index) => IsRequired(index) ? part.Value : '\0'));
        _plain = letters.Split('\0').MaxBy(run => run.Length)!;

        bool IsRequired(int index) => parts[index].Kind == Kind.Letter && (index < 2 || parts[index - 2].Kind != Kind.Folders);
    }

    private enum Kind : byte
    {
        Letter,
        Any,
        Set,
        NegatedSet,

        /// <summary>This and the following kinds may match nothing.</summary>
        Star,

        /// <summary>`**`, which also matches slashes.</summary>
        Deep,

        /// <summary>Precedes the `**` and the slash of `**/`, which may be skipped together.</summary>
        Folders,
    }

    /// <param name="isPath">`*` and `?` do not match a slash.</param>
    /// <param name="deep">Lets `**` match slashes.</param>
    /// <exception cref="EngineException">400: the pattern is malformed or too long.</exception>
    public static Wildcard Parse(string pattern, bool isPath, bool deep = false)
    {
        if (pattern.Length > MaxLength)
        {
            throw EngineException.BadRequest($"a pattern is longer than the limit of {MaxLength} characters");
        }

        var (parts, sets) = (new List<Part>(), new List<string>());
        var mayClose = true;
        for (var i = 0; i < pattern.Length; i++)
        {
            switch (pattern.AsSpan(i))
            {
                case ['*', '*', '/', ..] when deep:
                    parts.AddRange(new Part(Kind.Folders), new Part(Kind.Deep), new Part(Kind.Letter, '/'));
                    i += 2;
                    break;
                case ['*', '*', ..] when deep:
                    parts.Add(new Part(Kind.Deep));
                    i++;
                    break;
                case ['*', ..]:
                    parts.Add(new Part(Kind.Star));
                    break;
                case ['?', ..]:
                    parts.Add(new Part(Kind.Any));
                    break;
                case ['[', ..] when mayClose && (mayClose = EndOfSet(pattern, i) > 0):
                    var (isNegated, end) = (pattern[i + 1] == '^', EndOfSet(pattern, i));
                    parts.Add(new Part(isNegated ? Kind.NegatedSet : Kind.Set, (char)sets.Count));
                    sets.Add(Ranges(pattern[(i + (isNegated ? 2 : 1))..end], pattern));
                    i = end;
                    break;
                case ['\\', var escaped, ..]:
                    parts.Add(new Part(Kind.Letter, escaped));
                    i++;
                    break;
                default:
                    parts.Add(new Part(Kind.Letter, pattern[i]));
                    break;
            }
        }

        return new Wildcard([.. parts], [.. sets], isPath);
    }

    /// <summary>Returns the pattern that matches the reversed texts. It must not be deep.</summary>
    public Wildcard Reversed() => new([.. Enumerable.Reverse(_parts)], _sets, _isPath);

    /// <param name="orParent">Also accepts a match of a folder that contains the path.</param>
    public bool IsMatch(string path, DockerfileBudget? budget = null, bool orParent = false) =>
        path.Contains(_plain, StringComparison.Ordinal) && Run(path, budget, longest: false, orParent ? End.Name : End.Text) >= 0;

    /// <summary>Returns the length of the shortest or the longest start of a text that matches; -1 if there is none.</summary>
    public int MatchStart(ReadOnlySpan<char> text, bool longest, DockerfileBudget budget) => Run(text, budget, longest, End.Anywhere);

    private int Run(ReadOnlySpan<char> text, DockerfileBudget? budget, bool longest, End end)
    {
        var states = _parts.Length + 1;
        var memory = ArrayPool<int>.Shared.Rent(2 * states);
        try
        {
            // The parts that can match the next character, in ascending order. The one after the last means a match.
            Span<int> now = memory.AsSpan(0, states),
                next = memory.AsSpan(states, states);
            var (count, found, steps) = (Enter(now, 0, 0), -1, StepsOfStart);
            for (var at = 0; count > 0; at++)
            {
                if (now[count - 1] == _parts.Length && (end == End.Anywhere || at == text.Length || (end == End.Name && text[at] == '/')))
                {
                    found = at;
                }

                if (at == text.Length || (found >= 0 && !longest))
                {
                    break;
                }

                count = Advance(now[..count], next, text[at], ref steps);
                var swapped = now;
                now = next;
                next = swapped;
                if (steps > Batch)
                {
                    budget?.Step(steps);
                    steps = 0;
                }
            }

            budget?.Step(steps + count);
            return found;
        }
        finally
        {
            ArrayPool<int>.Shared.Return(memory);
        }
    }

    private int Advance(ReadOnlySpan<int> now, Span<int> next, char letter, ref int steps)
    {
        var count = 0;
        foreach (var state in now)
        {
            steps += 6;
            if (state == _parts.Length)
            {
                continue;
            }

            var (kind, value) = _parts[state];
            var accepts = kind switch
            {
                Kind.Letter => letter == value,
                Kind.Any or Kind.Star => !_isPath || letter != '/',
                Kind.Set or Kind.NegatedSet => IsInSet(_sets[value], letter, ref steps) == (kind == Kind.Set),
                _ => kind == Kind.Deep,
            };
            if (accepts)
            {
                count = Enter(next, count, kind >= Kind.Star ? state : state + 1);
            }
        }

        return count;
    }

    /// <summary>
    /// Appends a state and those that follow from it without a character. These are a run of neighbours, and states arrive in
    /// ascending order, so whatever is not above the last one is in the list already.
    /// </summary>
    private int Enter(Span<int> states, int count, int state)
    {
        var known = count > 0 ? states[count - 1] : -1;
        for (var last = state; state <= last && state <= _parts.Length; state++)
        {
            if (state <= known)
            {
                return count;
            }

            states[count++] = state;
            if (state < _parts.Length && _parts[state].Kind >= Kind.Star)
            {
                last = Math.Max(last, state + (_parts[state].Kind == Kind.Folders ? 3 : 1));
            }
        }

        return count;
    }

    private static bool IsInSet(string ranges, char letter, ref int steps)
    {
        steps += ranges.Length / 2;
        for (var i = 0; i < ranges.Length; i += 2)
        {
            if (letter >= ranges[i] && letter <= ranges[i + 1])
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the position of the bracket that closes a set, which is not its first member; -1 if there is none.</summary>
    private static int EndOfSet(string pattern, int open)
    {
        var first = open + (pattern.AsSpan(open).StartsWith("[^") ? 2 : 1);
        for (var i = first; i < pattern.Length; i += pattern[i] == '\\' ? 2 : 1)
        {
            if (pattern[i] == ']' && i > first)
            {
                return i;
            }
        }

        return -1;
    }

    /// <summary>Returns the first and the last character of each range of a set.</summary>
    private static string Ranges(string set, string pattern)
    {
        var ranges = new List<char>();
        for (var i = 0; i < set.Length; )
        {
            var low = Next();
            var high = low;
            if (i + 1 < set.Length && set[i] == '-')
            {
                i++;
                high = Next();
            }

            if (high < low)
            {
                throw EngineException.BadRequest($"syntax error in pattern \"{pattern}\"");
            }

            ranges.AddRange(low, high);

            char Next()
            {
                i += set[i] == '\\' ? 2 : 1;
                return set[i - 1];
            }
        }

        return string.Concat(ranges);
    }

    /// <summary>Where a match may end.</summary>
    private enum End
    {
        Text,
        Name,
        Anywhere,
    }

    /// <param name="Value">The letter, or the index of the set.</param>
    private readonly record struct Part(Kind Kind, char Value = '\0');
}

using System.Text;

namespace Swarm.Parsers.Tests.Fuzzing;

/// <summary>
/// Generates texts from rules of the form `name → one ¦ other`. A rule may continue on lines that begin with `¦`. In an alternative,
/// `«name»` stands for a rule, `«name*»` for several uses of it, `↵` for a line feed and `·` for a space at an end. The first
/// alternative of a rule must lead to an end, because it is chosen when the text is deep or long.
/// </summary>
internal sealed class Grammar
{
    private const int MaxDepth = 12;
    private const int MaxLength = 4000;

    private const string Common = """
        number → 1 ¦ 0 ¦ 2 ¦ 3 ¦ 10 ¦ 80 ¦ 443 ¦ 8080 ¦ «edge»
        edge → -1 ¦ 255 ¦ 65535 ¦ 65536 ¦ 2147483648 ¦ 9223372036854775807 ¦ -9223372036854775808 ¦ 18446744073709551615 ¦ 1e400
          ¦ 99999999999999999999999999 ¦ 0.5 ¦ 0x7f ¦ 0440 ¦ NaN ¦ ٣ ¦ 9999999999999
        duration → 1s ¦ 200ms ¦ 1m30s ¦ 1.5h ¦ «number»«unit» ¦ «number»«unit»«number»«unit»
        unit → s ¦ ms ¦ ns ¦ m ¦ h ¦ µs
        size → 64m ¦ 1g ¦ «number» ¦ «number»MiB ¦ «number»p
        """;

    private readonly Dictionary<string, string[]> _rules = [];

    public Grammar(string rules)
    {
        foreach (var rule in $"{Common}\n{rules}".Replace("\n  ¦", " ¦", StringComparison.Ordinal).Split('\n'))
        {
            var parts = rule.Split(" → ", 2);
            _rules.Add(parts[0], [.. parts[1].Split('¦').Select(one => one.Trim().Replace('↵', '\n').Replace('·', ' '))]);
        }
    }

    /// <summary>Returns a generator for a rule, half of whose texts are damaged.</summary>
    public Func<Random, string> Of(string rule) => random => Mutation.Sometimes(Generate(rule, random), random);

    public string Generate(string rule, Random random)
    {
        var text = new StringBuilder();
        Append(text, rule, random, 0);
        return text.ToString();
    }

    private void Append(StringBuilder text, string rule, Random random, int depth)
    {
        var isFull = depth > MaxDepth || text.Length > MaxLength;
        if (rule.EndsWith('*'))
        {
            for (var count = isFull ? 0 : random.Next(4); count > 0; count--)
            {
                Append(text, rule[..^1], random, depth);
            }

            return;
        }

        var parts = _rules[rule][isFull ? 0 : random.Next(_rules[rule].Length)].Split('«', '»');
        for (var i = 0; i < parts.Length; i++)
        {
            if (i % 2 == 0)
            {
                text.Append(parts[i]);
            }
            else
            {
                Append(text, parts[i], random, depth + 1);
            }
        }
    }
}

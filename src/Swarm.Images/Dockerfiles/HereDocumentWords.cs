using System.Text.RegularExpressions;

namespace Swarm.Images.Dockerfiles;

/// <summary>Finds the words that open here-documents: [FD]&lt;&lt;[-]DELIMITER. White space may precede the delimiter.</summary>
public static partial class HereDocumentWords
{
    /// <summary>Splits like <see cref="Words.Split"/>, but keeps an operator and its delimiter in one word.</summary>
    public static List<string> Split(string text, char escape)
    {
        var words = new List<string>();
        foreach (var word in Words.Split(text, escape))
        {
            if (words is [.., var last] && Operator().IsMatch(last))
            {
                words[^1] = $"{last} {word}";
            }
            else
            {
                words.Add(word);
            }
        }

        return words;
    }

    /// <summary>Returns <c>null</c> if the word opens no here-document.</summary>
    public static HereDocumentOpening? Parse(string word)
    {
        if (!word.Contains("<<", StringComparison.Ordinal) || Opening().Match(word) is not { Success: true } match)
        {
            return null;
        }

        var delimiter = match.Groups["delimiter"].Value;
        var name = Quoting().Replace(delimiter, "${text}");
        return name.Length == 0
            ? null
            : new HereDocumentOpening(
                name,
                StripsTabs: match.Groups["dash"].Success,
                IsLiteral: delimiter.AsSpan().ContainsAny('"', '\''),
                IsCertain: Plain().IsMatch(word)
            );
    }

    [GeneratedRegex(@"^\d*<<-?\z")]
    private static partial Regex Operator();

    [GeneratedRegex(@"^\d*<<(?<dash>-)?\s*(?<delimiter>[^<]*)\z")]
    private static partial Regex Opening();

    [GeneratedRegex(@"'(?<text>[^']*)'|""(?<text>[^""]*)""|\\(?<text>.)")]
    private static partial Regex Quoting();

    [GeneratedRegex(@"^\d*<<-?([""']?)[a-zA-Z0-9_./-]+\1\z")]
    private static partial Regex Plain();
}

/// <param name="Name">The delimiter without quotes.</param>
/// <param name="IsLiteral">A part of the delimiter is quoted, so the content is not expanded.</param>
/// <param name="IsCertain">The word cannot be anything else, such as the shift in `$((1 &lt;&lt; 2))`.</param>
public sealed record HereDocumentOpening(string Name, bool StripsTabs, bool IsLiteral, bool IsCertain);

using System.Text;
using System.Text.RegularExpressions;

namespace Swarm.Linux;

/// <summary>Hides the values of secrets in what a task has printed. It cannot find a value that the task has encoded or split.</summary>
public static partial class SecretValues
{
    /// <summary>A shorter line of a secret would mask ordinary text.</summary>
    private const int MinMasked = 4;

    /// <summary>Most parts of a line are not secret, so these must be longer.</summary>
    private const int MinMaskedPart = 6;

    /// <summary>A line is split in several ways, because a password may contain the separators of other formats.</summary>
    private static readonly string[] Separators = ["\"'", " \t", ":", " \t\"'`:=,;@&?/{}[]()<>"];

    /// <summary>The key of a setting in JSON, YAML or an INI file. It is an ordinary word, which an error may well contain.</summary>
    [GeneratedRegex("""(?<=^|[{,])\s*["']?[A-Za-z_]+["']?\s*(?::|=(?!=|$))""")]
    private static partial Regex Key();

    /// <summary>Masks each line of each secret, what follows its first "=", its parts, and the form that these take in a URL.</summary>
    public static string Mask(string text, IEnumerable<byte[]> secrets)
    {
        var values =
            from secret in secrets
            from line in Encoding.UTF8.GetString(secret).Split(['\r', '\n'], StringSplitOptions.TrimEntries)
            from value in new[] { line, line.Split('=', 2)[^1].Trim(' ', '"', '\'') }.Concat(PartsOf(line))
            where value.Length >= MinMasked
            from form in new[] { value, Uri.EscapeDataString(value) }
            orderby form.Length descending
            select form;
        var result = values.Distinct().Aggregate(text, (masked, value) => masked.Replace(value, "***", StringComparison.Ordinal));
        return UrlPasswords.Mask(result);
    }

    private static IEnumerable<string> PartsOf(string line)
    {
        // The words of a comment are ordinary text.
        var values = line.StartsWith("# ", StringComparison.Ordinal) ? "" : Key().Replace(line, " ");
        return Separators
            .SelectMany(separators => values.Split(separators.ToCharArray(), StringSplitOptions.TrimEntries))
            .Where(part => part.Length >= MinMaskedPart);
    }
}

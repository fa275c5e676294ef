using System.Text;

namespace Swarm.Linux;

/// <summary>Hides the values of secrets in what a task has printed. It cannot find a value that the task has encoded or split.</summary>
public static class SecretValues
{
    /// <summary>A shorter line of a secret would mask ordinary text.</summary>
    private const int MinMasked = 4;

    /// <summary>Masks each line of each secret, what follows its first "=", and the form that a value takes in a URL.</summary>
    public static string Mask(string text, IEnumerable<byte[]> secrets)
    {
        var values =
            from secret in secrets
            from line in Encoding.UTF8.GetString(secret).Split(['\r', '\n'], StringSplitOptions.TrimEntries)
            from value in new[] { line, line.Split('=', 2)[^1].Trim(' ', '"', '\'') }
            where value.Length >= MinMasked
            from form in new[] { value, Uri.EscapeDataString(value) }
            orderby form.Length descending
            select form;
        return UrlPasswords.Mask(values.Aggregate(text, (masked, value) => masked.Replace(value, "***", StringComparison.Ordinal)));
    }
}

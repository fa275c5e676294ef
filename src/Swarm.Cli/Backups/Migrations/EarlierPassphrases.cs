using System.Text;

namespace Swarm.Cli.Backups.Migrations;

/// <summary>
/// Until release 1.4, systemd read the passphrase of the nightly backup, and removed quotes and backslashes. The owner may remember it as
/// it is written or as it was read, so each must open the backups from before and after that release.
/// </summary>
internal static class EarlierPassphrases
{
    /// <summary>Returns what to try if a passphrase does not open a backup.</summary>
    public static IEnumerable<string> Of(string passphrase) =>
        new[] { AsSystemdReads(passphrase), passphrase.Trim(' ', '\t'), $"\"{passphrase}\"", $"'{passphrase}'" }.Except([passphrase, ""]);

    /// <summary>Follows parse_env_file_internal in systemd's src/basic/env-file.c, from the equals sign to the end of the value.</summary>
    internal static string AsSystemdReads(string text)
    {
        var (value, at) = (new StringBuilder(), 0);
        for (; at < text.Length && text[at] is ' ' or '\t' or '\'' or '"'; at++)
        {
            if (text[at] is '\'' or '"')
            {
                at = AppendQuoted(text, at, value);
            }
        }

        var kept = value.Length;
        for (; at < text.Length && text[at] is not ('\n' or '\r'); at++)
        {
            var isEscaped = text[at] == '\\';
            at += isEscaped ? 1 : 0;
            if (at < text.Length && text[at] is not ('\n' or '\r'))
            {
                value.Append(text[at]);
            }

            kept = isEscaped || text[at] is not (' ' or '\t') ? value.Length : kept;
        }

        return value.ToString(0, kept);
    }

    /// <summary>Returns the position of the closing quote. Without one, the value has the rest, and a last line feed.</summary>
    private static int AppendQuoted(string text, int start, StringBuilder value)
    {
        var (quote, lines) = (text[start], text + "\n");
        var at = start + 1;
        for (; at < lines.Length && lines[at] != quote; at++)
        {
            var isEscape = quote == '"' && lines[at] == '\\' && lines[at + 1] is '"' or '\\' or '`' or '$' or '\n';
            at += isEscape ? 1 : 0;
            if (!isEscape || lines[at] != '\n')
            {
                value.Append(lines[at]);
            }
        }

        return at;
    }
}

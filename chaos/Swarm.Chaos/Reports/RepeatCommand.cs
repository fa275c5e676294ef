using System.Globalization;
using System.Text;

namespace Swarm.Chaos.Reports;

/// <summary>Writes the command that repeats a run, so that it can be pasted into a shell.</summary>
internal static class RepeatCommand
{
    public static string Of(string path, long seed, IEnumerable<string> flags)
    {
        string[] words = [path.StartsWith('-') ? "./" + path : path, "--seed", seed.ToString(CultureInfo.InvariantCulture), .. flags];
        return "swarm chaos run " + string.Join(' ', words.Select(Quoted));
    }

    private static string Quoted(string word)
    {
        if (word.Length > 0 && word.All(letter => char.IsAsciiLetterOrDigit(letter) || "_-+.,/:@%".Contains(letter)))
        {
            return word;
        }

        if (!word.Any(char.IsControl))
        {
            return "'" + word.Replace("'", @"'\''", StringComparison.Ordinal) + "'";
        }

        // Reports have no control characters, so they are written as escapes (POSIX.1-2024, "Dollar-Single-Quotes").
        var escaped = Encoding.UTF8.GetBytes(word).Select(one => char.IsAsciiLetterOrDigit((char)one) ? $"{(char)one}" : Octal(one));
        return $"$'{string.Concat(escaped)}'";

        static string Octal(byte one) => @"\" + Convert.ToString(one, 8).PadLeft(3, '0');
    }
}

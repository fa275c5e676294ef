using System.Globalization;
using System.Text;
using Swarm.Chaos.Scenarios;

namespace Swarm.Chaos.Reports;

/// <summary>Writes the command that repeats a run, so that it can be pasted into a shell.</summary>
/// <param name="Before">The words between `swarm chaos` and the seed.</param>
/// <param name="After">The words after the seed.</param>
public sealed record RepeatCommand(IReadOnlyList<string> Before, IReadOnlyList<string> After)
{
    /// <summary>A fault that breaks an application every second time holds this often in a row in 3 of 100 tries.</summary>
    private const int RepeatsOfOneFault = 5;

    /// <summary>The number of runs that the user has chosen, or <c>null</c>.</summary>
    public int? Repeats { get; init; }

    public static string Of(string path, long seed, IEnumerable<string> flags) => OfRun(path, flags).For(seed, FaultChoice.All);

    public static RepeatCommand OfRun(string path, IEnumerable<string> flags) =>
        new(["run", path.StartsWith('-') ? "./" + path : path], [.. flags]);

    public string For(long seed, FaultChoice choice)
    {
        string[] repeats = choice.Only.Count == 0 && Repeats is null ? [] : ["--repeats", $"{Repeats ?? RepeatsOfOneFault}"];
        string[] words = [.. Before, "--seed", seed.ToString(CultureInfo.InvariantCulture), .. choice.Flags, .. repeats, .. After];
        return "swarm chaos " + string.Join(' ', words.Select(Quoted));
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

namespace Swarm.Parsers.Tests.Fuzzing;

/// <summary>Damages inputs. Binary ones are texts with a character for each byte.</summary>
internal static class Mutation
{
    private const int MaxLength = 1 << 17;
    private const string Signs = "\0\t\n\r\e \"'`\\/$%&*!?#@:;,.-_=<>|(){}[]019aZ\u007f\u0080\u0085\u00c0\u00ff\u2028\ufeff\ud83d";

    public static string Sometimes(string text, Random random)
    {
        for (var count = random.Next(2) * random.Next(1, 5); count > 0; count--)
        {
            text = Once(text, random);
        }

        return text[..Math.Min(text.Length, MaxLength)];
    }

    private static string Once(string text, Random random)
    {
        var start = random.Next(text.Length + 1);
        var end = Math.Min(text.Length, start + random.Next(1, 1 << random.Next(1, 6)));
        var (before, piece, after) = (text[..start], text[start..end], text[end..]);
        var sign = Signs[random.Next(Signs.Length)];
        return random.Next(16) switch
        {
            0 => before,
            1 or 2 or 3 => before + after,
            4 or 5 or 6 => before + sign + piece + after,
            7 or 8 => before + sign + text[Math.Min(start + 1, text.Length)..],
            9 or 10 => before + (char)random.Next(256) + text[Math.Min(start + 1, text.Length)..],
            11 or 12 => text.Insert(random.Next(text.Length + 1), piece),
            13 or 14 => before + piece + piece + after,

            // Repetition finds recursion and quadratic loops.
            _ => before + piece.Times(1 << random.Next(2, 14)) + after,
        };
    }
}

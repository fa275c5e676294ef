using Swarm.Images;

namespace Swarm.Builder.Copying;

/// <summary>Parses modes like chmod(1): octal digits, or clauses such as u+rw,go-w,a+X.</summary>
internal static class ModeChange
{
    private const int SetUid = 0b100_000_000_000,
        SetGid = 0b010_000_000_000,
        Sticky = 0b001_000_000_000,
        Execute = 0b001_001_001,
        All = 0b111_111_111;

    /// <summary>Returns a function from the old permission bits, and whether the file is a directory, to the new bits.</summary>
    /// <exception cref="EngineException">400: malformed mode.</exception>
    public static Func<int, bool, int> Parse(string text)
    {
        if (Octal(text) is { } mode)
        {
            return (_, _) => mode;
        }

        var clauses = text.Split(',')
            .Select(clause =>
                Clause(clause)
                ?? throw EngineException.BadRequest($"invalid chmod parameter: '{text}'. it should be octal string and between 0 and 07777")
            )
            .ToList();
        return (before, isFolder) => clauses.Aggregate(before, (bits, clause) => clause(bits, isFolder));
    }

    /// <summary>Returns the permission bits; <c>null</c> if the mode is not an octal number.</summary>
    public static int? Octal(string text) =>
        text.Length is > 0 and <= 5
        && text.All(c => c is >= '0' and <= '7')
        && Convert.ToInt32(text, 8) is <= 0b111_111_111_111 and var mode
            ? mode
            : null;

    /// <summary>Returns <c>null</c> if the clause is malformed.</summary>
    private static Func<int, bool, int>? Clause(string text)
    {
        var at = text.IndexOfAny(['+', '-', '=']);
        if (at < 0 || !text[..at].All("ugoa".Contains) || !text[(at + 1)..].All("rwxXst".Contains))
        {
            return null;
        }

        var (mask, what) = (MaskOf(text[..at]), text[(at + 1)..]);
        return (before, isFolder) =>
        {
            var wanted = what.Aggregate(0, (bits, letter) => bits | Bits(letter, before, isFolder)) & mask;
            return text[at] switch
            {
                '+' => before | wanted,
                '-' => before & ~wanted,
                _ => (before & ~(mask & All)) | wanted,
            };
        };
    }

    private static int MaskOf(string letters) =>
        letters.Length == 0 || letters.Contains('a', StringComparison.Ordinal)
            ? 0b111_111_111_111
            : letters.Aggregate(0, static (bits, letter) => bits
                | letter switch
                {
                    'u' => 0b111_000_000 | SetUid,
                    'g' => 0b111_000 | SetGid,
                    _ => 0b111 | Sticky,
                });

    private static int Bits(char letter, int before, bool isFolder) =>
        letter switch
        {
            'r' => 0b100_100_100,
            'w' => 0b010_010_010,
            'x' => Execute,
            'X' => isFolder || (before & Execute) != 0 ? Execute : 0,
            's' => SetUid | SetGid,
            _ => Sticky,
        };
}
